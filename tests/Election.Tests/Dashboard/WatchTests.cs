using AspireElection.Dashboard.Watching;
using AspireElection.History;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Dashboard;

/// <summary>Tests how often the monitor reads the store, and which changes trigger an immediate rendering.</summary>
public sealed class WatchTests : PageFacts
{
    private int _lists;
    private int _histories;

    [Fact]
    public async Task Unreadable_history_is_retried_once_per_second_and_signaled_only_once()
    {
        var store = Counted(Memory);
        store.OnReadLog += () => throw new StoreUnavailableException("the log is damaged");
        await LeadAsync(store);
        await WatchAsync(store, async (watch, changed) =>
        {
            var next = changed.Next;
            var (lists, histories) = (_lists, _histories);
            await ListedAsync(4);
            // The member list is also read once per second, so it is a reference that slows down equally under load.
            Assert.InRange(_histories - histories, 0, 2 * (_lists - lists) + 2);
            Assert.False(next.IsCompleted);
            Assert.Equal("the log is damaged", watch.Snapshot.HistoryTrouble);

            next = changed.Next;
            store.OnReadLog = null;
            await next.WaitAsync(TimeSpan.FromSeconds(20));
            await Wait.UntilAsync(() => watch.Snapshot.HistoryTrouble is null, "the history is read");
        });
    }

    [Fact]
    public async Task Unchanged_history_renewals_of_a_long_lease_and_heartbeats_signal_no_change()
    {
        var store = Counted(Memory);
        var term = await LeadAsync(store);
        await AppendAsync(12);
        await WatchAsync(store, async (watch, changed) =>
        {
            // Wait for the last of the rapid history reads that follow a new leader.
            await Wait.UntilAsync(() => _histories >= 7, "the history is read again");
            var next = changed.Next;
            var lease = watch.Snapshot.LeaseEndsAt;
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, TimeSpan.FromMinutes(2), CancellationToken.None));
            await Wait.UntilAsync(() => watch.Snapshot.LeaseEndsAt > lease, "the renewal is seen");
            await store.HeartbeatAsync(new Member(Election, new CandidateId("n2", "1"), Role.Follower, 0, null, 0), CancellationToken.None);
            await ListedAsync(2);
            Assert.False(next.IsCompleted);
            Assert.Contains(watch.Snapshot.Members, m => m.Id.NodeId == "n2");

            await store.ReleaseAsync(term, CancellationToken.None);
            await next.WaitAsync(TimeSpan.FromSeconds(20));
        });

        ValueTask AppendAsync(double gap) => store.AppendAsync(
            term, Transition.Log, new Transition { Term = term.Token, Node = "n1", At = DateTimeOffset.UnixEpoch, LeaderlessMs = gap, Steps = [new("grant", gap)] }.ToJson(),
            Transition.Kept, CancellationToken.None);
    }

    private InterceptedStore Counted(IElectionStore store) => new(store)
    {
        OnList = () => Interlocked.Increment(ref _lists),
        OnReadLog = () => Interlocked.Increment(ref _histories),
    };

    /// <summary>Starts a monitor and runs the test after the initial reads and their change signals are done.</summary>
    private async Task WatchAsync(InterceptedStore store, Func<ElectionWatch, ChangeSignal, Task> test)
    {
        var changed = new ChangeSignal();
        var viewers = new Viewers(BootClock.Instance, TimeSpan.FromMinutes(5));
        viewers.Look();
        var watch = new ElectionWatch(Election, "memory", BootClock.Instance, changed, viewers, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var running = watch.RunAsync(store, stop.Token);
        try
        {
            await Wait.UntilAsync(() => watch.Snapshot is { IsComplete: true, Leader: not null }, "the initial reads are complete");
            await ListedAsync(2);
            await test(watch, changed);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    /// <summary>Waits until the member list has been read the given number of additional times.</summary>
    private Task ListedAsync(int times)
    {
        var from = Volatile.Read(ref _lists);
        return Wait.UntilAsync(() => Volatile.Read(ref _lists) >= from + times, $"the members are read {times} more times");
    }
}
