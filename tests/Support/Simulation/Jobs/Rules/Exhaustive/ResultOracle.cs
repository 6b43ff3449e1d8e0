using AspireElection.Jobs;
using static AspireElection.Tests.Jobs.Rules.Exhaustive.RuleViolationException;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>
/// How the attempts of a recurring or manual job have ended, without the retries of earlier occurrences. It throws if a
/// wait or the health check would conclude something else from the store.
/// </summary>
internal sealed record ResultOracle
{
    private bool HasSucceeded { get; init; }

    private bool HasThrownSinceSuccess { get; init; }

    /// <summary>Whether an attempt has thrown since the last success or cancel.</summary>
    private bool HasOpenFailure { get; init; }

    /// <summary>The exceptions and crashes since the last success or cancel.</summary>
    private int FailedAttempts { get; init; }

    private RequestProgress Request { get; init; }

    public ResultOracle OnRequested() => this with { Request = RequestProgress.Waiting };

    public ResultOracle OnStarted() =>
        this with { Request = Request == RequestProgress.Waiting ? RequestProgress.Running : RequestProgress.None };

    public ResultOracle OnCanceled() =>
        this with { FailedAttempts = 0, HasOpenFailure = false, Request = RequestProgress.None };

    /// <param name="outcome">Null for a crash.</param>
    public ResultOracle OnEnded(RunOutcome? outcome)
    {
        var ended = outcome == RunOutcome.Done ? RequestProgress.Succeeded : RequestProgress.None;
        var next = outcome switch
        {
            RunOutcome.Done => new ResultOracle { HasSucceeded = true },
            RunOutcome.Failed =>
                this with { FailedAttempts = FailedAttempts + 1, HasThrownSinceSuccess = true, HasOpenFailure = true },
            null => this with { FailedAttempts = FailedAttempts + 1 },
            _ => this,
        };
        return next with { Request = Request == RequestProgress.Running ? ended : Request };
    }

    public void CheckWaits(ObservedJob job, JobSchedule schedule)
    {
        var returns = job.HasSucceeded(schedule);
        Require(returns || !HasSucceeded || HasThrownSinceSuccess, "a wait ignores an earlier success");
        Require(!returns || (HasSucceeded && !HasOpenFailure), "a wait returns without a success");
        if (Request == RequestProgress.None)
            return;

        var expected = Request == RequestProgress.Succeeded ? PastRun.Done : null;
        Require(job.FindOutcome(job.Commands.Request, null) == expected, "a wait misreads a request: {0}", Request);
    }

    public void CheckHealth(JobState state) => Require(
        FailedAttempts < 3 || state.View.Outcomes.StoredVerdict == true, "three failed attempts are not reported");

    private enum RequestProgress
    {
        None,
        Waiting,
        Running,
        Succeeded,
    }
}
