using System.Diagnostics.CodeAnalysis;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Cancels the runs of one job during one term. They share a token until it is canceled, so whatever cancels a run,
/// such as the end of the term, also stops what earlier runs have left behind.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and other threads cancel it.")]
internal sealed class JobCancellation(TermContext term)
{
    /// <summary>Null from the moment of a cancellation, which reaches the token on another thread.</summary>
    private CancellationTokenSource? _source;
    private CancellationTokenRegistration _whenTermEnds;

    /// <summary>Completes when the latest run's token is canceled and the callbacks have returned.</summary>
    public Task Canceled { get; private set; } = Task.CompletedTask;

    /// <summary>Returns the next run's token.</summary>
    public CancellationToken BeginRun(JobRetry policy)
    {
        _whenTermEnds.Unregister();
        var source = Volatile.Read(ref _source);
        if (source is null)
        {
            source = new();
            Canceled = source.AfterCallbacksAsync();
            Volatile.Write(ref _source, source);
        }

        CancelWith(policy.FinishOnHandover ? term.Leadership.Ended : term.Stopping);
        return source.Token;
    }

    /// <summary>What a run leaves behind gets no time to finish in a handover.</summary>
    public void EndRun()
    {
        _whenTermEnds.Unregister();
        CancelWith(term.Stopping);
    }

    /// <summary>Cancels the current run on another thread. The next run gets a new token.</summary>
    public void CancelRun()
    {
        if (Interlocked.Exchange(ref _source, null) is { } source)
            term.Election.Threads.Cancel(source);
    }

    private void CancelWith(CancellationToken termEnds) =>
        _whenTermEnds = termEnds.UnsafeRegister(static self => ((JobCancellation)self!).CancelRun(), this);
}
