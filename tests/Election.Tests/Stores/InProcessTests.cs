using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Stores;

/// <summary>
/// Tests the in-process store, which is the reference implementation, in simulated time on a single thread.
/// </summary>
public sealed class InProcessTests
{
    private readonly SimulatedClock _clock = new();

    [Fact]
    public async Task A_lease_reserved_for_a_paused_successor_passes_to_the_next_waiting_candidate()
    {
        await using var store = new InProcessStore(_clock);
        var leader = await store.AcquireAsync(CreateCandidacy("node-1"), default);
        var (paused, running) = (new Node(), new Node());
        var preferred = paused.Run(() => store.AcquireAsync(CreateCandidacy("node-2", priority: 9), default).AsTask());
        var next = running.Run(() => store.AcquireAsync(CreateCandidacy("node-3"), default).AsTask());
        await store.ReleaseAsync(leader.Term, default);
        running.Pump();
        Assert.False(next.IsCompleted, "The lease must be reserved for the waiter with the highest priority.");
        var released = _clock.Now;
        Advance(TimeSpan.FromMilliseconds(250), running);
        Assert.True(next.IsCompletedSuccessfully);
        Assert.Equal(TimeSpan.FromMilliseconds(250).Ticks, (await next).AnchoredAt - released);
        paused.Pump();
        Assert.False(preferred.IsCompleted);
        await store.ReleaseAsync((await next).Term, default);
        paused.Pump();
        Assert.True(preferred.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task When_all_lease_reservations_have_expired_the_first_waiter_to_resume_acquires_the_lease()
    {
        await using var store = new InProcessStore(_clock);
        var leader = await store.AcquireAsync(CreateCandidacy("node-1"), default);
        var node = new Node();
        var waiting = node.Run(() => store.AcquireAsync(CreateCandidacy("node-2"), default).AsTask());
        await store.ReleaseAsync(leader.Term, default);
        Advance(TimeSpan.FromMinutes(1));
        Assert.False(waiting.IsCompleted);
        node.Pump();
        Assert.True(waiting.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_lease_expires_exactly_at_its_expiry_time()
    {
        await using var store = new InProcessStore(_clock);
        var unresponsive = await store.AcquireAsync(CreateCandidacy("node-1"), default);
        var node = new Node();
        var waiting = node.Run(() => store.AcquireAsync(CreateCandidacy("node-2"), default).AsTask());
        _clock.MoveTo(unresponsive.AnchoredAt + TimeSpan.FromSeconds(10).Ticks - 1);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(unresponsive.Term, TimeSpan.FromSeconds(10), default));
        Advance(TimeSpan.FromSeconds(10), node);
        Assert.True(waiting.IsCompletedSuccessfully);
        Assert.Equal(unresponsive.AnchoredAt + TimeSpan.FromSeconds(20).Ticks - 1, (await waiting).AnchoredAt);
    }

    [Fact]
    public async Task Disposing_the_store_fails_pending_acquires_and_observations()
    {
        var store = new InProcessStore(_clock);
        await store.AcquireAsync(CreateCandidacy("node-1"), default);
        var waiting = store.AcquireAsync(CreateCandidacy("node-2"), default).AsTask();
        await using var observing = store.ObserveAsync("jobs", default).GetAsyncEnumerator();
        Assert.True(await observing.MoveNextAsync());
        var next = observing.MoveNextAsync().AsTask();
        await store.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting.WaitAsync(TimeSpan.FromSeconds(20)));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => next.WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_slow_observer_does_not_block_renewals_and_its_oldest_leader_updates_are_dropped()
    {
        var dropped = new List<string>();
        await using var store = new InProcessStore(_clock, dropped.Add);
        await using var slow = store.ObserveAsync("jobs", default).GetAsyncEnumerator();
        Assert.True(await slow.MoveNextAsync());
        Assert.Null(slow.Current.Leader);
        var leader = await store.AcquireAsync(CreateCandidacy("node-1"), default);
        for (var renewal = 0; renewal < 20; renewal++)
            Assert.Equal(
                RenewAnswer.Renewed, await store.RenewAsync(leader.Term, TimeSpan.FromSeconds(10 + renewal), default));

        // The grant and twenty renewals produce 21 leader updates for the observer, of which the newest four are kept.
        Assert.Equal(21 - 4, dropped.Count);
        Assert.All(dropped, election => Assert.Equal("jobs", election));
        for (var kept = 16; kept < 20; kept++)
        {
            Assert.True(await slow.MoveNextAsync());
            Assert.Equal(_clock.Now + TimeSpan.FromSeconds(10 + kept).Ticks, slow.Current.EndsAt);
        }
    }

    private void Advance(TimeSpan time, Node? running = null)
    {
        var end = _clock.Now + time.Ticks;
        while (_clock.FireNext(end))
            running?.Pump();
    }

    private static Candidacy CreateCandidacy(string node, int priority = 0) =>
        new("jobs", new CandidateId(node, "x"), TimeSpan.FromSeconds(10), priority);

    /// <summary>A simulated node whose continuations run only when <see cref="Pump"/> is called.</summary>
    private sealed class Node : SynchronizationContext, ISimulatedContext
    {
        private readonly Queue<(SendOrPostCallback, object?)> _posted = new();

        public override void Post(SendOrPostCallback d, object? state) => _posted.Enqueue((d, state));

        public T Run<T>(Func<T> action)
        {
            var before = Current;
            SetSynchronizationContext(this);
            try
            {
                return action();
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }

        public bool Pump() => Run(() =>
        {
            var ranAny = false;
            while (_posted.TryDequeue(out var next))
            {
                ranAny = true;
                next.Item1(next.Item2);
            }

            return ranAny;
        });
    }
}
