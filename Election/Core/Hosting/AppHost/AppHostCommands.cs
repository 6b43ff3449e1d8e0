using System.Globalization;
using System.Text.Json;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using static AspireElection.Hosting.AppHostProtocol;

namespace AspireElection.Hosting;

/// <summary>Executes the requests of an authenticated AppHost on this node's candidates.</summary>
internal sealed class AppHostCommands(IServiceProvider services)
{
    private const string User = "the Aspire AppHost";

    /// <summary>The AppHost closes the connection after ten seconds without a response.</summary>
    private static readonly TimeSpan CommandTimeLimit = TimeSpan.FromSeconds(8);

    private const double PauseInLeaseDurations = 1.5;
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5);

    private readonly TaskCompletionSource _exitReported = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the AppHost has been sent all that it needs to know about the host's stop.</summary>
    public Task StopReported => IsEndedByElection ? _exitReported.Task : Task.CompletedTask;

    private bool IsEndedByElection =>
        services.GetRequiredService<Elections>().Candidates.Any(node => node.Context.Host.IsEndedByElection);

    /// <summary>Responds to a request of the <see cref="AppHostProtocol"/>.</summary>
    public async Task RespondAsync(MessageSocket appHost, string[] request, CancellationToken stopping)
    {
        var elections = services.GetRequiredService<Elections>();
        switch (request, request is [_, var name, ..] ? elections.Find(name) : null)
        {
            case ([Work, _, .. var options], var node):
                var work = node is null
                    ? new WorkReport(new Dictionary<string, string>(), [])
                    : await ReporterOf(node).CreateAsync(options is [WithRows, ..]);
                var report = work with
                {
                    PagePath = services.GetRequiredService<ElectionPagePath>().Value,
                    PendingMigrations = elections.Candidates
                        .Select(each => ReporterOf(each).CheckMigrations()).FirstOrDefault(text => text is not null),
                };
                await appHost.SendAsync([Ok], stopping);
                await appHost.SendDocumentAsync(
                    JsonSerializer.SerializeToUtf8Bytes(report, WorkReportJson.Default.WorkReport), stopping);
                break;
            case ([Run or Pause or Resume or Cancel, _, var job, ..], { } node):
                ReporterOf(node).Invalidate();
                await appHost.SendAsync(await DispatchAsync(node, new(request[0], job, User)), stopping);
                break;
            default:
                var response = Execute(request);
                await appHost.SendAsync(response, stopping);
                if (response is [Ok, .., EndedByElection])
                    _exitReported.TrySetResult();

                break;
        }
    }

    private WorkReporter ReporterOf(Candidate node) => services.GetRequiredKeyedService<WorkReporter>(node.Election);

    private string[] Execute(string[] request)
    {
        if (request is not [var command, var election, ..])
            return Refuse("received an incomplete request");
        var elections = services.GetRequiredService<Elections>();
        if ((election.Length == 0 ? elections.Candidates[0] : elections.Find(election)) is not { } candidate)
        {
            var names = string.Join(", ", elections.Candidates.Select(c => c.Election));
            return Refuse($"has no election '{election}'; it has: {names}");
        }

        return (command, candidate.Leadership) switch
        {
            (Status, _) => Describe(candidate),
            (AppHostProtocol.Resign, { } leadership) => Resign(candidate, leadership),
            (AppHostProtocol.PauseRenewals, not null) => PauseRenewals(candidate),
            (AppHostProtocol.Resign or AppHostProtocol.PauseRenewals, null) => Refuse("is not the leader"),
            _ => Refuse($"does not support the command '{command}'; update its AspireElection packages"),
        };
    }

    /// <summary>Returns a pause that outlasts the lease, unless that would exceed five minutes.</summary>
    public static TimeSpan GetPause(TimeSpan leaseDuration)
    {
        // Some stores round the lease duration up to whole seconds.
        var seconds = Math.Ceiling(Math.Ceiling(leaseDuration.TotalSeconds) * PauseInLeaseDurations);
        return TimeSpan.FromSeconds(Math.Min(seconds, MaxPause.TotalSeconds));
    }

    /// <summary>Returns the role as the Aspire dashboard displays it.</summary>
    private static string RoleText(Role role, bool isStandby) =>
        isStandby && role == Role.Observer ? StandbyRole : role.ToString().ToLowerInvariant();

    private string[] Describe(Candidate candidate)
    {
        var snapshot = candidate.Snapshot();
        var address = snapshot.Members.FirstOrDefault(m => m.Id == snapshot.Id)?.Address;
        var term = snapshot.Term.ToString(CultureInfo.InvariantCulture);
        string[] status = [Ok, RoleText(snapshot.Role, candidate.Standby), term, address ?? ""];
        return IsEndedByElection ? [.. status, EndedByElection] : status;
    }

    private static string[] Resign(Candidate candidate, Leadership leadership)
    {
        // The response does not wait, because resigning takes as long as the jobs take to drain.
        _ = candidate.ResignAsync();
        return [Ok, FormattableString.Invariant($"is resigning term {leadership.Token}")];
    }

    private string[] PauseRenewals(Candidate candidate)
    {
        var pause = GetPause(candidate.LeaseDuration);
        services.GetRequiredKeyedService<InjectedFaults>(candidate.Election).Pause(pause);
        var effect = pause > candidate.LeaseDuration
            ? "another replica takes over when the lease expires"
            : "the lease lasts longer, so the leader may not change";
        return [Ok, FormattableString.Invariant($"pauses for {pause.TotalSeconds} s; {effect}")];
    }

    private static string[] Refuse(string reason) => [Error, reason];

    private static async Task<string[]> DispatchAsync(Candidate node, OperatorCommand command)
    {
        var result = await JobCommandDispatcher.ExecuteAsync(node, command, CommandTimeLimit);
        var job = command.Job;
        if (result.Outage is { } outage)
            return [Error, $"may not have stored the command: {node.Context.Health.Describe(outage)}"];

        if (result.Refusal is { } refusal)
            return [Error, $"refused the command: {JobReports.Line(refusal.Message)}"];

        if (command.Verb == Cancel && !result.HasEffect)
            return [Error, $"found that {job} is not running or waiting for a retry"];

        ControlLog.CommandAccepted(node.Context.Logger, node.Election, $"{command.Verb} {job}", User);
        if (command.Verb != Run)
            return [Ok, command.Verb == Cancel ? $"is canceling {job}" : $"has {command.Verb}d {job}"];

        var runs = result.Request?.Keys switch
        {
            null => 1,
            RunRequest.AllKeys => node.Work.Operator.Jobs.FindOwn(job)?.Count ?? 0,
            var keys => RunRequest.CountOf(keys),
        };
        var omitted = result.Runs.DescribeOmitted();
        var message = omitted is null ? $"has requested a run of {job}" : $"has requested a run of {job}. {omitted}";
        string[] response = [Ok, message, $"{result.Request?.Id ?? 0}", $"{runs}"];
        return runs > 0 ? response : [.. response, omitted ?? "The key source returns no keys."];
    }
}
