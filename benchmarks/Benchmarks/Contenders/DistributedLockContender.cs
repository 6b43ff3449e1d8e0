using Medallion.Threading;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>A contender that leads while it holds a DistributedLock lock.</summary>
/// <param name="distributedLock">The lock that represents the leadership.</param>
/// <param name="monitorsLoss">
/// Whether the leader is notified when it loses the lock, which makes the library monitor the lock.
/// </param>
internal sealed class DistributedLockContender(IDistributedLock distributedLock, bool monitorsLoss) : WaitingContender
{
    private IDistributedSynchronizationHandle? _handle;

    public override Task ResignAsync() => _handle!.DisposeAsync().AsTask();

    protected override async Task AcquireAsync()
    {
        var handle = _handle = await distributedLock.AcquireAsync();
        ContenderEvents.ReportLeading();
        if (monitorsLoss)
            _ = WatchAsync(handle);
    }

    /// <summary>
    /// Starts monitoring for lock loss once this process has acquired all its locks. A monitored database session is
    /// busy, and each further acquisition would have to interrupt it.
    /// </summary>
    private static async Task WatchAsync(IDistributedSynchronizationHandle handle)
    {
        await ContenderEvents.AllHaveLed;
        handle.HandleLostToken.Register(static () => Console.Error.WriteLine("the lock was lost"));
    }
}
