using Medallion.Threading;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>A contender that leads while it holds a DistributedLock lock.</summary>
/// <param name="seat">The lock.</param>
/// <param name="isTold">
/// Whether the leader is notified when it loses the lock, which makes the library monitor the lock.
/// </param>
internal sealed class DistributedLockContender(IDistributedLock seat, bool isTold) : WaitingContender
{
    private IDistributedSynchronizationHandle? _held;

    public override Task ResignAsync() => _held!.DisposeAsync().AsTask();

    protected override async Task TakeAsync()
    {
        var held = _held = await seat.AcquireAsync();
        Stamps.SayLeads();
        if (isTold)
            _ = WatchAsync(held);
    }

    /// <summary>
    /// Starts monitoring once all locks are acquired. A monitored session is busy, and each further acquisition would
    /// have to interrupt it.
    /// </summary>
    private static async Task WatchAsync(IDistributedSynchronizationHandle held)
    {
        await Stamps.HasLedAll;
        held.HandleLostToken.Register(static () => Console.Error.WriteLine("the lock was lost"));
    }
}
