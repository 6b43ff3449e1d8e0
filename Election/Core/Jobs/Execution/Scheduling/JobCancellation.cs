using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// The token of one job during one term. Its runs share the token until it is canceled, so that the end of the term
/// also stops what an earlier run has left behind.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and other threads cancel it.")]
internal sealed class JobCancellation(TermContext term)
{
    private CancellationTokenSource? _source;
    private CancellationTokenRegistration _whenTermEnds;

    /// <summary>Completes when the latest run's token is canceled and its callbacks have returned.</summary>
    public Task Canceled { get; private set; } = Task.CompletedTask;

    /// <summary>Returns the next run's token.</summary>
    public CancellationToken BeginRun(JobRetry policy)
    {
        _whenTermEnds.Unregister();
        if (_source is null or { IsCancellationRequested: true })
            _source = CreateSource();

        CancelWith(_source, policy.FinishOnHandover ? term.Leadership.Ended : term.Stopping);
        return _source.Token;
    }

    /// <summary>What a run leaves behind gets no time to finish in a handover.</summary>
    public void EndRun()
    {
        _whenTermEnds.Unregister();
        if (_source is not null)
            CancelWith(_source, term.Stopping);
    }

    /// <summary>Cancels the current run on another thread. The next run gets a new token.</summary>
    public void CancelRun()
    {
        if (Interlocked.Exchange(ref _source, null) is { } source)
            term.Election.Threads.Cancel(source);
    }

    private CancellationTokenSource CreateSource()
    {
        var source = new CancellationTokenSource();
        Canceled = source.AfterCallbacksAsync();
        return source;
    }

    private void CancelWith(CancellationTokenSource source, CancellationToken termEnds) =>
        _whenTermEnds = term.Election.Threads.Forward(source, termEnds);
}
