namespace AspireElection.Conformance;

/// <summary>
/// Observation: an observer receives the current state of the lease and then its changes. It may miss intermediate
/// states, but never the latest one.
/// </summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task An_observer_receives_the_current_state_then_the_release_and_the_next_leader()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var recorder = Observe(two);
        Assert.Null((await recorder.FirstAsync()).Sighting.Leader);

        var first = await Acquire(one, CreateCandidacy("node-1"));
        await recorder.UntilAsync(s => s.Leader?.Term == first.Term.Token);
        Assert.Equal(first.Term.Token, (await Observe(one).FirstAsync()).Sighting.Leader?.Term);

        await Release(one, first.Term);
        await recorder.UntilAsync(s => s is { Leader: null, Released: true });

        var second = await Acquire(two, CreateCandidacy("node-2"));
        await recorder.UntilAsync(s => s.Leader?.Term == second.Term.Token);
    }

    [Fact]
    public async Task An_observer_receives_the_leaders_identity_and_the_expiry_of_its_lease()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var candidacy = CreateCandidacy("node-1");
        var grant = await Acquire(one, candidacy);
        var requestedAt = DateTimeOffset.UtcNow;
        var (sighting, receivedAt) = await Observe(two).FirstAsync();
        Assert.NotNull(sighting.Leader);
        Assert.False(sighting.Released);
        Assert.Equal("node-1", sighting.Leader.NodeId);
        Assert.Equal(candidacy.Id.Incarnation, sighting.Leader.Incarnation);
        Assert.Equal(candidacy.Address, sighting.Leader.Address);
        Assert.InRange(
            sighting.Leader.Since, requestedAt - TimeSpan.FromMinutes(1), requestedAt + TimeSpan.FromMinutes(1));
        Assert.InRange(sighting.EndsAt,
            grant.AnchoredAt + Ticks(LongLease - ClockTolerance), receivedAt + Ticks(LongLease + ClockTolerance));
    }

    [Fact]
    public async Task A_new_observer_sees_the_extended_lease_expiry_after_a_renewal()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var grant = await Acquire(
            one, CreateCandidacy("node-1", leaseDuration: SupportsLongerRenewal ? LongLease / 2 : LongLease));
        var sent = Clock.GetTimestamp();
        Assert.Equal(RenewAnswer.Renewed, await Renew(one, grant.Term, LongLease));
        var (sighting, receivedAt) = await Observe(two).FirstAsync();
        Assert.InRange(
            sighting.EndsAt, sent + Ticks(LongLease - ClockTolerance), receivedAt + Ticks(LongLease + ClockTolerance));
    }

    [Fact]
    public async Task An_observer_is_notified_of_the_successor_after_a_lease_expires()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var unresponsive = await Acquire(one, CreateCandidacy("node-1", leaseDuration: ShortLease));
        var recorder = Observe(one);
        var (first, receivedAt) = await recorder.FirstAsync();
        // On a busy machine the short lease can expire before the first notification.
        if (first.Leader is not null || receivedAt < unresponsive.AnchoredAt + Ticks(ShortLease - ClockTolerance))
            Assert.Equal(unresponsive.Term.Token, first.Leader?.Term);
        var next = await Acquire(two, CreateCandidacy("node-2"));
        await recorder.UntilAsync(s => s.Leader?.Term == next.Term.Token);
    }

    [Fact]
    public async Task A_slow_observer_does_not_block_the_store_and_receives_the_latest_state()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await using var slow = two.ObserveAsync(Election, TestCancellation).GetAsyncEnumerator();
        Assert.True(await slow.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        for (var cycle = 0; cycle < 20; cycle++)
            await Release(one, (await Acquire(one, CreateCandidacy("node-1"))).Term);
        var last = await Acquire(one, CreateCandidacy("node-2"));
        for (var read = 0; slow.Current.Leader?.Term != last.Term.Token; read++)
        {
            Assert.True(read < 100, "The notification queue of a slow observer is unbounded.");
            Assert.True(await slow.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        }
    }

    [Fact]
    public async Task Canceling_the_cancellation_token_ends_the_observation_of_the_lease()
    {
        var store = await OpenStoreAsync();
        using var cancellation = new CancellationTokenSource();
        await using var observing = store.ObserveAsync(Election, cancellation.Token).GetAsyncEnumerator();
        Assert.True(await observing.MoveNextAsync().AsTask().WaitAsync(WaitTimeout));
        var next = observing.MoveNextAsync().AsTask();
        await cancellation.CancelAsync();
        try
        {
            Assert.False(await next.WaitAsync(WaitTimeout), "The observer received a notification after cancellation.");
        }
        catch (OperationCanceledException)
        {
            // The enumeration may either complete or throw on cancellation.
        }
    }

    private SightingRecorder Observe(IElectionStore store) => new(store.ObserveAsync(Election, TestCancellation));

    private sealed class SightingRecorder
    {
        private readonly List<(Sighting, long)> _received = [];
        private readonly Task _reading;
        private int _nextIndex;

        public SightingRecorder(IAsyncEnumerable<Sighting> sightings) => _reading = ReadAsync(sightings);

        public Task<(Sighting Sighting, long ReceivedAt)> FirstAsync() => UntilAsync(_ => true);

        /// <summary>
        /// Waits for the next observed lease state that matches the predicate, and skips the states before it.
        /// </summary>
        public async Task<(Sighting Sighting, long ReceivedAt)> UntilAsync(Func<Sighting, bool> predicate)
        {
            (Sighting, long) found = default;
            await Until(async () =>
            {
                if (_reading.IsCompleted)
                    await _reading;
                lock (_received)
                {
                    while (_nextIndex < _received.Count)
                    {
                        found = _received[_nextIndex++];
                        if (predicate(found.Item1))
                            return true;
                    }
                }

                return false;
            }, "the observer receives the expected sighting");
            return found;
        }

        private async Task ReadAsync(IAsyncEnumerable<Sighting> sightings)
        {
            await foreach (var sighting in sightings)
            {
                lock (_received)
                    _received.Add((sighting, Clock.GetTimestamp()));
            }
        }
    }
}
