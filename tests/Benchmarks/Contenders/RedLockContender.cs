using RedLockNet;

namespace AspireElection.Benchmarks.Contenders;

/// <summary>
/// A contender that leads while it holds a RedLock.net lock. Followers retry every second, as in that library's
/// documentation.
/// </summary>
internal sealed class RedLockContender(IDistributedLockFactory locks, string seat, TimeSpan lease) : WaitingContender
{
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);

    private IRedLock? _held;

    public override Task ResignAsync() => _held!.DisposeAsync().AsTask();

    protected override async Task TakeAsync()
    {
        _held = await locks.CreateLockAsync(seat, lease, TimeSpan.MaxValue, s_retry);
        Stamps.SayLeads();
    }
}
