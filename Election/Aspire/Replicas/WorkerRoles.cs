using AspireElection.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Resources;

/// <summary>Polls the connected replicas of a project, and shows their roles in the Aspire dashboard.</summary>
internal sealed partial class WorkerRoles(
    IResource project,
    ProjectElections elections,
    ResourceNotificationService notifications,
    ResourceLoggerService loggers,
    ReplicaRestarts restarts,
    TimeProvider clock) : EarlyService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var listener = elections.Listener;
        await listener.RunAsync(ShowAsync, stoppingToken);
    }

    private async Task ShowAsync(ReplicaConnection connection, CancellationToken stoppingToken)
    {
        // An update for an unknown ID would create a phantom resource in the Aspire dashboard.
        var id = connection.Replica;
        if (!notifications.TryGetCurrentState(id, out var known) || known.Resource != project || known.ResourceId != id)
            return;
        using var timer = new PeriodicTimer(PollInterval, clock);
        for (var isFirst = true; await PollAsync(connection, isFirst, stoppingToken) is { } statuses; isFirst = false)
        {
            // Aspire discards the URLs whenever it updates the replica, so unchanged roles are published again. It
            // forwards an update only if the snapshot has changed.
            await PublishAsync(id, statuses);
            await timer.WaitForNextTickAsync(stoppingToken);
        }

        elections.Migrations.OnDisconnected(id);
        foreach (var election in elections.All)
            elections[election.Name].Remove(id);
        await PublishAsync(id, [.. elections.All.Select(ReplicaStatus.None)]);
        if (connection.IsEndedByElection)
            _ = restarts.RestartAfterExitAsync(id, stoppingToken);
    }

    /// <summary>Returns the replica's status in each election, or null if the connection has closed.</summary>
    private async Task<List<ReplicaStatus>?> PollAsync(
        ReplicaConnection connection, bool logsErrors, CancellationToken stoppingToken)
    {
        var statuses = new List<ReplicaStatus>();
        string? pendingMigrations = null;
        foreach (var election in elections.All)
        {
            var (state, polledAt) = (elections[election.Name], clock.GetTimestamp());
            var withRows = state.NeedsRowsFrom(project, connection.Replica);
            var work = await connection.RequestWorkAsync(election.Name, withRows, stoppingToken);
            // Each report covers all of the replica's migrations, also if WithElection has a wrong name.
            pendingMigrations ??= work?.PendingMigrations;
            switch (await connection.RequestAsync([AppHostProtocol.Status, election.Name], stoppingToken))
            {
                case [AppHostProtocol.Ok, var role, var text, var address, .. var flags]
                    when long.TryParse(text, out var term):
                    connection.IsEndedByElection = flags is [AppHostProtocol.EndedByElection, ..];
                    var report = new ReplicaReport(project, connection, role, term, work)
                    {
                        Address = address,
                        PolledAt = polledAt,
                    };
                    state.Update(report);
                    statuses.Add(ReplicaStatus.From(election, report) with { Jobs = JobDisplay.List(state) });
                    break;
                case [AppHostProtocol.Error, var reason, ..]:
                    if (logsErrors)
                        LogNoRole(loggers.GetLogger(connection.Replica), connection.Replica, reason);
                    state.AddNameMismatch(connection.Replica, reason);
                    statuses.Add(ReplicaStatus.None(election));
                    break;
                default:
                    return null;
            }
        }

        elections.Migrations.OnReported(connection.Replica, pendingMigrations);
        return statuses;
    }

    private Task PublishAsync(string id, IReadOnlyList<ReplicaStatus> statuses) =>
        notifications.PublishUpdateAsync(project, id, replica => ReplicaStatus.Apply(replica, statuses));

    [LoggerMessage(Level = LogLevel.Warning, Message = "WithElection cannot show a role: {Replica} {Reason}")]
    private static partial void LogNoRole(ILogger logger, string replica, string reason);
}
