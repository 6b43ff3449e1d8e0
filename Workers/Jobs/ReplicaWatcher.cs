namespace AspireElection.Workers.Jobs;

/// <summary>An ordinary hosted service. It runs only on the leader, so each change is logged once.</summary>
internal sealed partial class ReplicaWatcher(ILeaderElection election, ILogger<ReplicaWatcher> logger)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        var known = "";
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // A killed process remains a member until its heartbeats are overdue, even after its replica has restarted.
            var replicas = election.LiveMembers.Where(member => member.Role != Role.Observer)
                .Select(member => member.Id.NodeId).Distinct();
            var current = string.Join(", ", replicas.Order());
            if (current != known)
                LogReplicas(logger, current);

            known = current;
        }
    }

    [LoggerMessage(103, LogLevel.Information, "The live replicas are now {Replicas}")]
    private static partial void LogReplicas(ILogger logger, string replicas);
}
