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
        var (one, two) = await TwoStoresAsync();
        var watching = Watch(two);
        Assert.Null((await watching.FirstAsync()).Sighting.Leader);

        var first = await Acquire(one, Stand("node-1"));
        await watching.UntilAsync(s => s.Leader?.Term == first.Term.Token);
        Assert.Equal(first.Term.Token, (await Watch(one).FirstAsync()).Sighting.Leader?.Term);

        await Release(one, first.Term);
        await watching.UntilAsync(s => s is { Leader: null, Released: true });

        var second = await Acquire(two, Stand("node-2"));
        await watching.UntilAsync(s => s.Leader?.Term == second.Term.Token);
    }

    [Fact]
    public async Task A_sighting_reports_the_leader_and_the_expiry_of_its_lease()
    {
        var (one, two) = await TwoStoresAsync();
        var candidacy = Stand("node-1");
        var grant = await Acquire(one, candidacy);
        var asked = DateTimeOffset.UtcNow;
        var (sighting, heard) = await Watch(two).FirstAsync();
        Assert.NotNull(sighting.Leader);
        Assert.False(sighting.Released);
        Assert.Equal("node-1", sighting.Leader.NodeId);
        Assert.Equal(candidacy.Id.Incarnation, sighting.Leader.Incarnation);
        Assert.Equal(candidacy.Address, sighting.Leader.Address);
        Assert.InRange(sighting.Leader.Since, asked - TimeSpan.FromMinutes(1), asked + TimeSpan.FromMinutes(1));
        Assert.InRange(sighting.EndsAt,
            grant.AnchoredAt + Ticks(LongLease - Precision), heard + Ticks(LongLease + Precision));
    }

    [Fact]
    public async Task A_new_observer_sees_the_extended_expiry_after_a_renewal()
    {
        var (one, two) = await TwoStoresAsync();
        var grant = await Acquire(one, Stand("node-1", lease: RenewsForLonger ? LongLease / 2 : LongLease));
        var sent = Clock.GetTimestamp();
        Assert.Equal(RenewAnswer.Renewed, await Renew(one, grant.Term, LongLease));
        var (sighting, heard) = await Watch(two).FirstAsync();
        Assert.InRange(sighting.EndsAt, sent + Ticks(LongLease - Precision), heard + Ticks(LongLease + Precision));
    }

    [Fact]
    public async Task An_observer_is_notified_of_the_successor_after_a_lease_expires()
    {
        var (one, two) = await TwoStoresAsync();
        var silent = await Acquire(one, Stand("node-1", lease: Lease));
        var watching = Watch(one);
        var (first, heardAt) = await watching.FirstAsync();
        // On a busy machine the short lease can expire before the first notification.
        if (first.Leader is not null || heardAt < silent.AnchoredAt + Ticks(Lease - Precision))
            Assert.Equal(silent.Term.Token, first.Leader?.Term);
        var next = await Acquire(two, Stand("node-2"));
        await watching.UntilAsync(s => s.Leader?.Term == next.Term.Token);
    }

    [Fact]
    public async Task A_slow_observer_does_not_block_the_store_and_receives_the_latest_state()
    {
        var (one, two) = await TwoStoresAsync();
        await using var slow = two.ObserveAsync(Election, Ending).GetAsyncEnumerator();
        Assert.True(await slow.MoveNextAsync().AsTask().WaitAsync(Bound));
        for (var cycle = 0; cycle < 20; cycle++)
            await Release(one, (await Acquire(one, Stand("node-1"))).Term);
        var last = await Acquire(one, Stand("node-2"));
        for (var read = 0; slow.Current.Leader?.Term != last.Term.Token; read++)
        {
            Assert.True(read < 100, "The notification queue of a slow observer is unbounded.");
            Assert.True(await slow.MoveNextAsync().AsTask().WaitAsync(Bound));
        }
    }

    [Fact]
    public async Task Canceling_the_token_ends_the_observation()
    {
        var store = await StoreAsync();
        using var cancelling = new CancellationTokenSource();
        await using var observing = store.ObserveAsync(Election, cancelling.Token).GetAsyncEnumerator();
        Assert.True(await observing.MoveNextAsync().AsTask().WaitAsync(Bound));
        var next = observing.MoveNextAsync().AsTask();
        await cancelling.CancelAsync();
        try
        {
            Assert.False(await next.WaitAsync(Bound), "The observer received a notification after cancellation.");
        }
        catch (OperationCanceledException)
        {
            // The enumeration may either complete or throw on cancellation.
        }
    }

    private Watching Watch(IElectionStore store) => new(store.ObserveAsync(Election, Ending));

    private sealed class Watching
    {
        private readonly List<(Sighting, long)> _heard = [];
        private readonly Task _reading;
        private int _read;

        public Watching(IAsyncEnumerable<Sighting> sightings) => _reading = ReadAsync(sightings);

        public Task<(Sighting Sighting, long HeardAt)> FirstAsync() => UntilAsync(_ => true);

        /// <summary>
        /// Waits for the next sighting that matches the predicate, and skips the sightings before it.
        /// </summary>
        public async Task<(Sighting Sighting, long HeardAt)> UntilAsync(Func<Sighting, bool> fits)
        {
            (Sighting, long) found = default;
            await Until(async () =>
            {
                if (_reading.IsCompleted)
                    await _reading;
                lock (_heard)
                {
                    while (_read < _heard.Count)
                    {
                        found = _heard[_read++];
                        if (fits(found.Item1))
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
                lock (_heard)
                    _heard.Add((sighting, Clock.GetTimestamp()));
            }
        }
    }
}
