using Medallion.Threading;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>Whoever holds a lock of DistributedLock leads.</summary>
/// <param name="seat">The lock.</param>
/// <param name="isTold">Whether the leader wants to know when it has lost the lock, for which the library has to look after it.</param>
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

    /// <summary>Once all locks are taken: a session that is watched is busy, and each further lock would have to interrupt it.</summary>
    private static async Task WatchAsync(IDistributedSynchronizationHandle held)
    {
        await Stamps.HasLedAll;
        held.HandleLostToken.Register(static () => Console.Error.WriteLine("the lock was lost"));
    }
}
