using AspireElection.Jobs;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Jobs.Audit;

namespace AspireElection.Tests.Jobs.Histories.Accounts;

/// <summary>The function of the audited job. Any attempt may have committed, even one that then fails.</summary>
internal sealed class BillingJob(AuditTrail trail, TimeProvider clock, SeededRandom random)
{
    private readonly Dictionary<(string Key, DateTimeOffset Occurrence), int> _failuresLeft = [];

    /// <summary>The share of runs whose first attempts fail, at most three of them.</summary>
    public double FailureRate { get; set; }

    public double SkipRate { get; set; }

    /// <summary>Whether every attempt fails.</summary>
    public bool IsPartnerDown { get; set; }

    public double MaxSeconds { get; init; }

    public async Task<JobOutcome> RunAsync(JobContext context, Func<bool> isAlive, CancellationToken stopping)
    {
        var attempt = trail.OnAttemptStarted(context);
        var outcome = AttemptOutcome.Interrupted;
        try
        {
            await Task.Delay(TimeSpan.FromSeconds(MaxSeconds * random.Pick(0.02, 0.1, 1)), clock, stopping);
            if (isAlive())
                outcome = DrawOutcome(attempt);
        }
        finally
        {
            trail.OnAttemptEnded(attempt, outcome);
        }

        return outcome switch
        {
            AttemptOutcome.Succeeded => JobOutcome.Done,
            AttemptOutcome.Skipped => JobOutcome.Skipped(Attempt.SkipReason),
            _ => throw new IOException("The partner is unavailable."),
        };
    }

    private AttemptOutcome DrawOutcome(Attempt attempt)
    {
        var run = (attempt.Key, attempt.Occurrence);
        _failuresLeft.TryAdd(run, random.NextBool(FailureRate) ? random.Pick(1, 1, 3) : 0);
        if (_failuresLeft[run]-- > 0 || IsPartnerDown)
            return AttemptOutcome.Failed;

        return random.NextBool(SkipRate) ? AttemptOutcome.Skipped : AttemptOutcome.Succeeded;
    }
}
