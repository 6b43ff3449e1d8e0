using System.Diagnostics.Metrics;
using AspireElection.Jobs;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// Raises an alert if the election had no leader for longer than one lease duration. The leader that ends the gap
/// reports it once, when it next runs this job.
/// </summary>
/// <remarks>
/// <see cref="Leadership.LeaderlessBefore"/> is a lower bound, so a gap can be longer than reported, or raise no alert.
/// </remarks>
internal sealed partial class Alerts(
    LeaderlessGaps gaps, ILeaderElection election, IOptionsMonitor<ElectionOptions> options, ILogger<Alerts> logger)
    : ILeaderJob
{
    private static readonly Meter Meter = new("AspireElection");

    private static readonly Counter<long> Leaderless = Meter.CreateCounter<long>(
        "election.alerts",
        "{alert}",
        "The number of times an election had no leader for longer than its lease duration");

    public string Name => "alerts";

    public JobSchedule Schedule => JobSchedule.Every(options.Get(election.Election).LeaseDuration);

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        while (gaps.Unreported.TryRead(out var gap))
        {
            var term = gap.NextTerm;
            LogLeaderless(logger, term.Election, gap.Duration.TotalSeconds, term.Token);
            Leaderless.Add(1, new("election.name", term.Election), new("election.node.id", term.Candidate.NodeId));
        }

        return Task.FromResult(JobOutcome.Done);
    }

    [LoggerMessage(
        101,
        LogLevel.Warning,
        "Election '{Election}': there was no leader for at least {Seconds:0.0} s before term {Term}")]
    private static partial void LogLeaderless(ILogger logger, string election, double seconds, long term);
}
