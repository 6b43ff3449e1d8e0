using RedLockNet;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// A contender that leads while it holds a RedLock.net lock. Followers retry every second, as in that library's
/// documentation.
/// </summary>
internal sealed class RedLockContender(IDistributedLockFactory locks, string electionName, TimeSpan leaseDuration)
    : WaitingContender
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);

    private IRedLock? _lock;

    public override Task ResignAsync() => _lock!.DisposeAsync().AsTask();

    protected override async Task AcquireAsync()
    {
        _lock = await locks.CreateLockAsync(electionName, leaseDuration, TimeSpan.MaxValue, s_retryInterval);
        ContenderEvents.ReportLeading();
    }
}
