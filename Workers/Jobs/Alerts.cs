using System.Diagnostics.Metrics;
using System.Threading.Channels;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// Raises an alert if the election had no leader for longer than one lease duration. The leader that ends the gap
/// reports it once, when it next runs this job.
/// </summary>
internal sealed partial class Alerts : ILeaderJob
{
    private const int MaxUnreportedGaps = 100;

    private static readonly Meter Meter = new(ElectionTelemetry.Name);

    private static readonly Counter<long> Leaderless = Meter.CreateCounter<long>(
        "election.alerts",
        "{alert}",
        "The number of times an election had no leader for longer than its lease duration");

    private readonly Channel<Gap> _unreported = Channel.CreateBounded<Gap>(
        new BoundedChannelOptions(MaxUnreportedGaps) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly TimeSpan _leaseDuration;
    private readonly ILogger _logger;

    public Alerts(ILeaderElection election, IOptionsMonitor<ElectionOptions> options, ILogger<Alerts> logger)
    {
        _leaseDuration = options.Get(election.Election).LeaseDuration;
        _logger = logger;
        _ = CollectGapsAsync(election);
    }

    public string Name => "alerts";

    public JobSchedule Schedule => JobSchedule.Every(_leaseDuration);

    public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        while (_unreported.Reader.TryRead(out var gap))
        {
            var term = gap.NextTerm;
            LogLeaderless(_logger, term.Election, gap.Duration.TotalSeconds, term.Token);
            Leaderless.Add(1, new("election.name", term.Election), new("election.node.id", term.Candidate.NodeId));
        }

        return Task.FromResult(JobOutcome.Done);
    }

    /// <summary>
    /// Observes every term of this node until it stops. Checking only the term of a run would lose alerts, because a
    /// term can end before its jobs have started.
    /// </summary>
    private async Task CollectGapsAsync(ILeaderElection election)
    {
        await foreach (var change in election.ObserveAsync())
        {
            if (change is not ElectionChange.BecameLeader { Leadership: var leadership })
                continue;

            if (leadership.LeaderlessBefore is { } duration && duration > _leaseDuration)
                _unreported.Writer.TryWrite(new Gap(duration, leadership.Term));
        }
    }

    [LoggerMessage(
        101, LogLevel.Warning, "Election '{Election}': there was no leader for {Seconds:0.0} s before term {Term}")]
    private static partial void LogLeaderless(ILogger logger, string election, double seconds, long term);

    private sealed record Gap(TimeSpan Duration, Term NextTerm);
}
