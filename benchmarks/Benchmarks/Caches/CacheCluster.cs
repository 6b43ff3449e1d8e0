using System.Diagnostics;

namespace AspireElection.Benchmarks.Caches;

/// <summary>Three replicas of one cache, and the scenarios that they run.</summary>
internal sealed class CacheCluster(CacheSubject subject, CacheSetup setup, CancellationToken stop) : IAsyncDisposable
{
    public const int BurstSize = 100;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(40);

    // FusionCache's locker polls after up to 0.8 s, so a load can begin that long after the previous one has ended.
    private static readonly TimeSpan s_quietTime = TimeSpan.FromSeconds(1) + PriceSource.LoadTime;

    private readonly ICacheReplica[] _replicas =
        [.. Enumerable.Range(1, 3).Select(node => subject.CreateReplica(setup, node))];

    public static TimeSpan Outage { get; } = TimeSpan.FromSeconds(15);

    /// <summary>Exceeds FusionCache's soft timeout, so that a read that waits only for that is not slow.</summary>
    public static TimeSpan SlowRead { get; } = TimeSpan.FromMilliseconds(250);

    public ICacheReplica Follower => _replicas.First(replica => !replica.IsLeader);

    /// <summary>Starts all replicas concurrently, reads on each, and returns the number of loads.</summary>
    public async Task<int> StartAsync()
    {
        await OnAllAsync(async (replica, token) =>
        {
            await replica.StartAsync(token);
            await replica.GetAsync();
        });
        return await CountLoadsWhenQuietAsync();
    }

    /// <summary>Returns the time from a follower's refresh until all replicas serve it, minus the load.</summary>
    public async Task<TimeSpan> MeasureRefreshDelayAsync()
    {
        var follower = Follower;
        var revision = setup.Source.Edit();
        var time = Stopwatch.StartNew();
        var refresh = follower.RefreshAsync();
        await UntilAllServeAsync(revision);
        var delay = time.Elapsed - setup.Source.LastLoadTime;
        await refresh.WaitAsync(s_timeout, stop);
        return delay;
    }

    public async Task<int> CountBurstLoadsAsync()
    {
        var before = setup.Source.Loads;
        var revision = setup.Source.Edit();
        var refreshes = Enumerable.Range(0, BurstSize).Select(i => _replicas[i % _replicas.Length].RefreshAsync());
        await Task.WhenAll(refreshes).WaitAsync(s_timeout, stop);
        await UntilAllServeAsync(revision);
        return await CountLoadsWhenQuietAsync() - before;
    }

    public async Task<int> CountBadReadsInOutageAsync()
    {
        setup.Source.StartOutage();
        var loadsBefore = setup.Source.Loads;
        var badReads = 0;
        var time = Stopwatch.StartNew();
        await OnAllAsync(async (replica, token) =>
        {
            while (time.Elapsed < Outage)
            {
                if (!await ReadsPromptlyAsync(replica))
                    Interlocked.Increment(ref badReads);
                await Task.Delay(10, token);
            }
        });
        if (setup.Source.Loads == loadsBefore)
            throw new InvalidOperationException("No load was attempted during the outage, so it tested nothing.");

        return badReads;
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_replicas.Select(replica => replica.DisposeAsync().AsTask()));

    private static async Task<bool> ReadsPromptlyAsync(ICacheReplica replica)
    {
        var time = Stopwatch.StartNew();
        Task read = replica.GetAsync().AsTask();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.IsCompletedSuccessfully && time.Elapsed <= SlowRead;
    }

    private Task UntilAllServeAsync(int revision) => OnAllAsync(async (replica, token) =>
    {
        while ((await replica.GetAsync()).Revision < revision)
            await Task.Delay(1, token);
    });

    private async Task<int> CountLoadsWhenQuietAsync()
    {
        var time = Stopwatch.StartNew();
        while (time.Elapsed < s_timeout)
        {
            var loads = setup.Source.Loads;
            await Task.Delay(s_quietTime, stop);
            if (setup.Source.Loads == loads)
                return loads;
        }

        throw new TimeoutException($"The replicas were still loading after {s_timeout}.");
    }

    private async Task OnAllAsync(Func<ICacheReplica, CancellationToken, Task> action)
    {
        using var cancellation = new CancellationTokenSource();
        try
        {
            var actions = _replicas.Select(replica => action(replica, cancellation.Token));
            await Task.WhenAll(actions).WaitAsync(s_timeout, stop);
        }
        finally
        {
            await cancellation.CancelAsync();
        }
    }
}
