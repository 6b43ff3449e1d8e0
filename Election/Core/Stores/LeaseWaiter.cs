using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// The wait loop that all stores share: check the lease, sleep until it is due or a notification arrives, then try to
/// acquire it. An exception ends the wait, and the campaign backs off.
/// </summary>
internal static class LeaseWaiter
{
    public static async ValueTask<Grant> AcquireAsync(IPlaceInLine place, TimeProvider clock, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var cancelling = cancellationToken.UnsafeRegister(static wake => ((Wake)wake!).Set(), place.Wake);
        Grant? grant = null;
        try
        {
            await place.EnterAsync(cancellationToken);
            while (grant is null)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var prospect = await place.LookAsync(cancellationToken);
                var dueAt = prospect.DueAt(clock);
                if (dueAt <= clock.GetTimestamp())
                    grant = await place.TakeAsync(cancellationToken);
                else
                    await place.Wake.WaitUntilAsync(Math.Min(dueAt, prospect.LookAgainAt));
            }

            return grant;
        }
        finally
        {
            await place.LeaveAsync(grant is not null ? WaitEnd.Granted : cancellationToken.IsCancellationRequested ? WaitEnd.Cancelled : WaitEnd.Failed);
        }
    }
}
