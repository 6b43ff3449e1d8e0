using AspireElection.Timing;

namespace AspireElection;

/// <summary>Why a candidate left the queue.</summary>
internal enum WaitOutcome
{
    Granted,
    Canceled,
    Failed,
}

/// <summary>
/// A candidate's entry in a store's queue for a lease. <see cref="LeaseWaiter"/> drives it, one call at a time.
/// </summary>
internal interface IQueueEntry
{
    /// <summary>The signal that the store sets when the lease may have changed.</summary>
    WakeSignal Wake { get; }

    /// <summary>Subscribes to changes of the lease, so that none is missed after the first check.</summary>
    ValueTask EnterAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Returns when the lease may be acquired. It is called after every wake-up, and a store that receives
    /// notifications can respond without a request.
    /// </summary>
    ValueTask<AcquireWindow> GetAcquireWindowAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Tries to acquire the lease in an atomic step that only one candidate can win. Returns null if it was refused.
    /// </summary>
    ValueTask<Grant?> TryAcquireAsync(CancellationToken cancellationToken);

    /// <summary>Leaves the queue. It is always called, even if entering failed, and must not delay a grant.</summary>
    ValueTask LeaveAsync(WaitOutcome outcome);
}
