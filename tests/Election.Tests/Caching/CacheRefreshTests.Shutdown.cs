using System.Collections.Concurrent;
using AspireElection.Caching;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Caching;

public sealed partial class CacheRefreshTests
{
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_refresh_that_a_shutdown_cancels_still_reaches_the_other_replicas(bool isOnLeader, bool isPending) =>
        Run(async () =>
        {
            await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower");
            var stopping = isOnLeader ? leader : follower;
            var staying = isOnLeader ? follower : leader;
            _price = 6;

            var pending = isPending ? RefreshAsync(stopping) : null;
            BeginShutdown(stopping);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pending ?? RefreshAsync(stopping));
            await stopping.Host.StopAsync();

            await Poll.UntilAsync(() => Peek(staying) == 6, "the remaining replica serves the edit");
        });

    [Fact]
    public void Two_hundred_concurrent_refreshes_in_a_shutdown_share_their_requests() => Run(async () =>
    {
        var store = new InterceptedStore(Store);
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower", store);
        List<string> writtenKeys = [];
        store.OnWriteEntry = (key, _) => writtenKeys.Add(key);
        store.WriteWaitsFor = (_, token) => Task.Delay(Moment, World.Clock, token);
        _price = 6;
        BeginShutdown(follower);

        var calls = Enumerable.Range(0, 200).Select(_ => AssertRefreshIsCanceledAsync(CacheOf(follower)));
        await Task.WhenAll(calls).WaitAsync(TimeSpan.FromSeconds(1), World.Clock);

        await Poll.UntilAsync(() => Peek(leader) == 6, "the leader serves the edit");
        Assert.InRange(writtenKeys.CountBy(key => key).Max(writes => writes.Value), 1, 2);
    });

    [Fact]
    public void Ten_refreshes_in_a_row_delay_the_shutdown_once_if_the_store_is_frozen() => Run(async () =>
    {
        var store = new InterceptedStore(Store);
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower", store);
        store.WriteWaitsFor = (_, token) => Task.Delay(Period, World.Clock, token);
        BeginShutdown(follower);
        var began = World.Clock.Now;

        for (var call = 0; call < 10; call++)
            await AssertRefreshIsCanceledAsync(CacheOf(follower));

        Assert.InRange(World.Clock.GetElapsedTime(began).TotalSeconds, 1, 6);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_that_fails_in_a_shutdown_leaves_no_unobserved_exception(bool isHostDisposed)
    {
        var failure = $"The store has failed: {Guid.NewGuid()}";
        ConcurrentQueue<string> unobserved = [];
        TaskScheduler.UnobservedTaskException += Record;
        try
        {
            Run(() => FailRequestsInShutdownAsync(failure, isHostDisposed));
            GC.Collect();
            GC.WaitForPendingFinalizers();
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Record;
        }

        // The event also reports the tasks of parallel tests.
        Assert.DoesNotContain(unobserved, error => error.Contains(failure, StringComparison.Ordinal));

        void Record(object? sender, UnobservedTaskExceptionEventArgs task) => unobserved.Enqueue($"{task.Exception}");
    }

    /// <summary>Has the effect of SIGTERM, after which a web server still finishes its requests.</summary>
    private static void BeginShutdown(Replica replica) =>
        replica.Host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

    private static async Task AssertRefreshIsCanceledAsync(WarmCache<int> cache) =>
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cache.RefreshAsync().AsTask());

    private async Task FailRequestsInShutdownAsync(string failure, bool isHostDisposed)
    {
        var store = new InterceptedStore(Store);
        await using Replica leader = await WarmAsync("leader"), follower = await WarmAsync("follower", store);
        var cache = CacheOf(follower);
        BeginShutdown(follower);
        if (isHostDisposed)
            await follower.DisposeAsync();

        var failedWrites = 0;
        store.WriteWaitsFor = async (_, _) =>
        {
            await World.DelayAsync(Moment);
            failedWrites++;
            throw new IOException(failure);
        };

        // Only the first call waits for its request, and the cache keeps a reference to the last one.
        for (var call = 0; call < 3; call++)
        {
            await AssertRefreshIsCanceledAsync(cache);
            await World.DelayAsync(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(3, failedWrites);
    }
}
