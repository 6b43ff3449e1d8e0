using AspireElection.Telemetry;

namespace AspireElection.Jobs;

/// <summary>
/// Cancels the runs of one job during one term. Whatever cancels a run, such as the end of the term, also stops what
/// earlier runs have left behind.
/// </summary>
internal sealed class JobCancellation(JobDefinition job, TermContext term)
{
    private volatile RunTokens? _tokens;
    private CancellationTokenRegistration _whenTermEnds;

    /// <summary>Completes when the latest run's token is canceled and the callbacks have returned.</summary>
    public Task Canceled => _tokens?.WhenCanceledAsync() ?? Task.CompletedTask;

    /// <summary>Returns the next run's token.</summary>
    public CancellationToken BeginRun(JobRetry policy)
    {
        _whenTermEnds.Unregister();
        var token = _tokens?.TryGetNext();
        if (token is null)
        {
            _tokens = new(term.Election.Threads, WarnOfLeak);
            token = _tokens.TryGetNext();
        }

        CancelWith(policy.FinishOnHandover ? term.Leadership.Ended : term.Stopping);
        return token!.Value;
    }

    /// <summary>What a run leaves behind gets no time to finish in a handover.</summary>
    public void EndRun()
    {
        _whenTermEnds.Unregister();
        CancelWith(term.Stopping);
    }

    /// <summary>Cancels the current run on another thread. The next run gets a new token.</summary>
    public void CancelRun() => _tokens?.Cancel();

    private void CancelWith(CancellationToken termEnds) =>
        _whenTermEnds = termEnds.UnsafeRegister(static tokens => ((RunTokens)tokens!).Cancel(), _tokens);

    private void WarnOfLeak()
    {
        if (job.TakeLeakWarning())
            JobLog.CallbacksLeft(term.Context.Main.Logger, term.Context.Main.Election, job.Name, RunTokens.MaxKept);
    }
}
