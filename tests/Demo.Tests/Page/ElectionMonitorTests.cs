using AspireElection.Dashboard.Watching;
using AspireElection.History;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Page;

/// <summary>
/// Tests how often the page's election monitor reads the store, and which changes trigger an immediate rendering.
/// </summary>
[Suite(TestSuite.Smoke)]
public sealed class ElectionMonitorTests : PageTestBase
{
    private int _listReads;
    private int _historyReads;

    [Fact]
    public async Task Unreadable_history_is_retried_once_per_second_and_triggers_only_one_page_update()
    {
        var store = WithReadCounters(Memory);
        store.OnReadLog += () => throw new StoreUnavailableException("the log is damaged");
        await LeadAsync(store);
        await MonitorAsync(store, async (monitor, changed) =>
        {
            var next = changed.Next;
            var (lists, histories) = (_listReads, _historyReads);
            await WaitForListReadsAsync(4);
            // The member list is also read once per second, so its read count is a baseline for the history reads that
            // slows down equally under load.
            Assert.InRange(_historyReads - histories, 0, 2 * (_listReads - lists) + 2);
            Assert.False(next.IsCompleted);
            Assert.Equal("the log is damaged", monitor.Snapshot.HistoryError);

            next = changed.Next;
            store.OnReadLog = null;
            await next.WaitAsync(TimeSpan.FromSeconds(20));
            await Wait.UntilAsync(() => monitor.Snapshot.HistoryError is null, "the history is read");
        });
    }

    [Fact]
    public async Task Unchanged_history_renewals_of_a_long_lease_and_heartbeats_trigger_no_page_update()
    {
        var store = WithReadCounters(Memory);
        var term = await LeadAsync(store);
        await AppendAsync(12);
        await MonitorAsync(store, async (monitor, changed) =>
        {
            // Wait for the last of the rapid history reads that follow a new leader.
            await Wait.UntilAsync(() => _historyReads >= 7, "the history is read again");
            var next = changed.Next;
            var leaseEndsAt = monitor.Snapshot.LeaseEndsAt;
            Assert.Equal(
                RenewAnswer.Renewed, await store.RenewAsync(term, TimeSpan.FromMinutes(2), CancellationToken.None));
            await Wait.UntilAsync(() => monitor.Snapshot.LeaseEndsAt > leaseEndsAt, "the renewal is seen");
            await store.HeartbeatAsync(
                new Member(Election, new CandidateId("n2", "1"), Role.Follower, 0, null, 0), CancellationToken.None);
            await WaitForListReadsAsync(2);
            Assert.False(next.IsCompleted);
            Assert.Contains(monitor.Snapshot.Members, m => m.Id.NodeId == "n2");

            await store.ReleaseAsync(term, CancellationToken.None);
            await next.WaitAsync(TimeSpan.FromSeconds(20));
        });

        ValueTask AppendAsync(double gap) => store.AppendAsync(
            term,
            Transition.Log,
            new Transition
            {
                Term = term.Token,
                Node = "n1",
                At = DateTimeOffset.UnixEpoch,
                LeaderlessMs = gap,
                Steps = [new("grant", gap)],
            }
                .ToJson(),
            Transition.Kept,
            CancellationToken.None);
    }

    [Fact]
    public Task An_outage_ends_promptly_although_nobody_views_the_page()
    {
        var store = new InterceptedStore(Memory) { Failure = new StoreUnavailableException("refused") };
        return MonitorWithoutViewersAsync(store, NullLogger.Instance, async monitor =>
        {
            await Wait.UntilAsync(() => monitor.Snapshot.Outage is not null, "the outage is shown");
            store.Failure = null;
            await Wait.UntilAsync(
                () => monitor.Snapshot.Outage is null, "the outage ends", within: TimeSpan.FromSeconds(10));
        });
    }

    [Fact]
    public async Task A_slow_first_read_is_not_an_outage()
    {
        using var log = new CapturingLogger();
        var response = new TaskCompletionSource();
        var store = new InterceptedStore(Memory) { ListWaitsFor = response.Task };
        await MonitorWithoutViewersAsync(store, log, async monitor =>
        {
            await monitor.NextListRead.WaitAsync(TimeSpan.FromSeconds(30));
            response.SetResult();
            await Wait.UntilAsync(() => monitor.Snapshot.IsComplete, "the store has been read");
        });

        Assert.Empty(log.Lines);
    }

    private static async Task MonitorWithoutViewersAsync(
        InterceptedStore store, ILogger log, Func<ElectionMonitor, Task> test)
    {
        var viewers = new ViewerActivity(BootClock.Instance, TimeSpan.FromSeconds(30));
        var monitor = new ElectionMonitor(Election, "memory", BootClock.Instance, new ChangeSignal(), viewers, log);
        using var stop = new CancellationTokenSource();
        var running = monitor.RunAsync(store, stop.Token);
        try
        {
            await test(monitor);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    private InterceptedStore WithReadCounters(IElectionStore store) => new(store)
    {
        OnList = () => Interlocked.Increment(ref _listReads),
        OnReadLog = () => Interlocked.Increment(ref _historyReads),
    };

    /// <summary>Starts a monitor and runs the test after the initial reads and their change signals are done.</summary>
    private async Task MonitorAsync(InterceptedStore store, Func<ElectionMonitor, ChangeSignal, Task> test)
    {
        var changed = new ChangeSignal();
        var viewers = new ViewerActivity(BootClock.Instance, TimeSpan.FromMinutes(5));
        viewers.RecordView();
        var monitor =
            new ElectionMonitor(Election, "memory", BootClock.Instance, changed, viewers, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var running = monitor.RunAsync(store, stop.Token);
        try
        {
            await Wait.UntilAsync(
                () => monitor.Snapshot is { IsComplete: true, Leader: not null }, "the initial reads are complete");
            await WaitForListReadsAsync(2);
            await test(monitor, changed);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    /// <summary>Waits until the member list has been read the given number of additional times.</summary>
    private Task WaitForListReadsAsync(int times)
    {
        var from = Volatile.Read(ref _listReads);
        return Wait.UntilAsync(
            () => Volatile.Read(ref _listReads) >= from + times, $"the members are read {times} more times");
    }
}
