using System.Diagnostics.Metrics;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// Raises an alert if the election had no leader for longer than one lease duration. The leader that ends the gap
/// reports it once.
/// </summary>
internal sealed partial class Alerts(
    ILeaderElection election, IOptionsMonitor<ElectionOptions> options, ILogger<Alerts> logger) : ILeaderJob
{
    private static readonly Meter Meter = new(ElectionTelemetry.Name);

    private static readonly Counter<long> Leaderless = Meter.CreateCounter<long>(
        "election.alerts",
        "{alert}",
        "The number of times an election had no leader for longer than its lease duration");

    private readonly TimeSpan _leaseDuration = options.Get(election.Election).LeaseDuration;
    private long _lastCheckedTerm;

    public string Name => "alerts";

    public JobSchedule Schedule => JobSchedule.Every(_leaseDuration);

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        var leadership = context.Leadership;
        if (Interlocked.Exchange(ref _lastCheckedTerm, leadership.Token) != leadership.Token &&
            leadership.LeaderlessBefore is { } gap && gap > _leaseDuration)
        {
            LogLeaderless(logger, leadership.Term.Election, gap.TotalSeconds, leadership.Token);
            Leaderless.Add(
                1,
                new("election.name", leadership.Term.Election),
                new("election.node.id", leadership.Term.Candidate.NodeId));
        }

        return Task.FromResult(JobOutcome.Done);
    }

    [LoggerMessage(
        101, LogLevel.Warning, "Election '{Election}': there was no leader for {Seconds:0.0} s before term {Term}")]
    private static partial void LogLeaderless(ILogger logger, string election, double seconds, long term);
}
