using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// The wait loop that all stores share: check the lease, sleep until it is due or a notification arrives, then try to
/// acquire it. An exception ends the wait, and the campaign backs off.
/// </summary>
internal static class LeaseWaiter
{
    public static async ValueTask<Grant> AcquireAsync(
        IQueueEntry entry, TimeProvider clock, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var registration = cancellationToken.UnsafeRegister(static wake => ((WakeSignal)wake!).Set(), entry.Wake);
        Grant? grant = null;
        try
        {
            await entry.EnterAsync(cancellationToken);
            while (grant is null)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var window = await entry.GetAcquireWindowAsync(cancellationToken);
                var dueAt = window.DueAt(clock);
                if (dueAt <= clock.GetTimestamp())
                    grant = await entry.TryAcquireAsync(cancellationToken);
                else
                    await entry.Wake.WaitUntilAsync(Math.Min(dueAt, window.RecheckAt));
            }

            return grant;
        }
        finally
        {
            await entry.LeaveAsync(GetOutcome(grant, cancellationToken));
        }
    }

    private static WaitOutcome GetOutcome(Grant? grant, CancellationToken cancellationToken)
    {
        if (grant is not null)
            return WaitOutcome.Granted;

        return cancellationToken.IsCancellationRequested ? WaitOutcome.Canceled : WaitOutcome.Failed;
    }
}
