using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>
/// The ledger: key-value state and logs that leaders write for their successors. Most of these tests make
/// up their terms.
/// </summary>
public abstract partial class StoreConformance<TStore>
{
    [Fact]
    public async Task Any_client_can_read_a_leaders_ledger_writes_by_key_prefix()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var term = CreateTerm("node-1", 5);
        foreach (var key in (string[])["job/a", "job/b", "jobs", "JOB/a"])
            await Write(one, term, key, $"value of {key}");
        await Write(one, term, "job/b", "newer");
        Assert.Equal([new("job/a", "value of job/a"), new("job/b", "newer")], await Read(two, "job/"));
        Assert.Equal(4, (await Read(two, string.Empty)).Count);
        Assert.Empty(await Read(two, "jobs/"));
    }

    [Fact]
    public async Task Special_characters_in_ledger_keys_values_and_prefixes_are_treated_literally()
    {
        var store = await OpenStoreAsync();
        var term = CreateTerm("node-1", 5);
        string[] keys =
            ["a_b", "axb", "a%b", "a*b", "a?b", "a[x]b", @"a\b", "a'b", "../a", "a b", "ä/日本", new('k', 200)];
        foreach (var key in keys)
            await Write(store, term, key, $"{key}\n\t\"{{}}\" ü 日本");
        Assert.Equal(keys.Order(StringComparer.Ordinal), (await Read(store, "")).Keys.Order(StringComparer.Ordinal));
        foreach (var key in keys)
            Assert.Equal([new(key, $"{key}\n\t\"{{}}\" ü 日本")], await Read(store, key));
        await Write(store, term, "empty", string.Empty);
        Assert.Equal([new("empty", string.Empty)], await Read(store, "empty"));
    }

    [Fact]
    public async Task A_caller_that_blocks_after_awaiting_a_store_call_does_not_block_other_callers()
    {
        const int Callers = 6;
        var store = await OpenStoreAsync();
        var term = CreateTerm("node-1", 5);
        var completed = 0;
        var allCompleted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var unblocked = await Task.WhenAll(Enumerable.Range(0, Callers).Select(i => Task.Run(async () =>
        {
            await Write(store, term, $"key-{i}", "value");
            await Read(store, $"key-{i}");
            if (Interlocked.Increment(ref completed) == Callers)
                allCompleted.SetResult();
            return allCompleted.Task.Wait(TimeSpan.FromSeconds(20));
        })));
        Assert.DoesNotContain(false, unblocked);
    }

    [Fact]
    public async Task Writes_of_an_older_term_are_rejected_without_effect_once_a_newer_term_has_written()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await Write(one, CreateTerm("node-1", 5), "key", "old");
        await Append(one, CreateTerm("node-1", 5), "log", "old", 9);
        await Write(two, CreateTerm("node-2", 6), "key", "new");
        await Assert.ThrowsAsync<StaleTermException>(() => Write(one, CreateTerm("node-1", 5), "key", "stale"));
        await Assert.ThrowsAsync<StaleTermException>(() => Write(one, CreateTerm("node-1", 5), "other", "stale"));
        await Assert.ThrowsAsync<StaleTermException>(() => Append(one, CreateTerm("node-1", 5), "log", "stale", 9));
        Assert.Equal([new("key", "new")], await Read(one, string.Empty));
        Assert.Equal(["old"], await ReadLog(one));
        await Append(two, CreateTerm("node-2", 6), "log", "new", 9);
        Assert.Equal(["old", "new"], await ReadLog(one));
    }

    [Fact]
    public async Task An_append_by_a_newer_term_fences_off_writes_and_appends_of_older_terms()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await Append(one, CreateTerm("node-1", 6), "log", "new", 9);
        await Assert.ThrowsAsync<StaleTermException>(() => Write(two, CreateTerm("node-2", 5), "key", "stale"));
        await Assert.ThrowsAsync<StaleTermException>(() => Append(two, CreateTerm("node-2", 5), "log", "stale", 9));
    }

    [Fact]
    public async Task A_ledger_write_with_the_current_fencing_token_from_a_different_candidate_is_rejected()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await Write(one, CreateTerm("node-1", 5), "key", "mine");
        await Assert.ThrowsAsync<StaleTermException>(() => Write(two, CreateTerm("node-2", 5), "key", "other"));
        var incarnation = CreateTerm("node-1", 5) with { Candidate = new CandidateId("node-1", "other") };
        await Assert.ThrowsAsync<StaleTermException>(() => Append(two, incarnation, "log", "other", 9));
        await Write(two, CreateTerm("node-1", 5), "key", "mine again");
        Assert.Equal([new("key", "mine again")], await Read(one, string.Empty));
    }

    [Fact]
    public async Task A_new_leader_keeps_earlier_ledger_values_and_replaces_only_the_keys_that_it_writes()
    {
        var (one, two) = await OpenTwoStoresAsync();
        await Write(one, CreateTerm("node-1", 5), "kept", "1");
        await Write(one, CreateTerm("node-1", 5), "replaced", "1");
        await Write(two, CreateTerm("node-2", 9), "replaced", "2");
        await Write(one, CreateTerm("node-1", 12), "added", "3");
        Assert.Equal([new("added", "3"), new("kept", "1"), new("replaced", "2")],
            (await Read(two, string.Empty)).OrderBy(v => v.Key, StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_ledger_log_retains_its_newest_entries_in_append_order_across_terms()
    {
        var (one, two) = await OpenTwoStoresAsync();
        Assert.Empty(await ReadLog(one));
        for (var entry = 1; entry <= 12; entry++)
            await Append(
                entry % 2 == 0 ? one : two, CreateTerm($"node-{entry / 5}", 5 + (entry / 5)), "log", $"{entry}", 5);
        Assert.Equal(["8", "9", "10", "11", "12"], await ReadLog(two));
        await Append(one, CreateTerm("node-3", 8), "other", "x", 5);
        Assert.Equal(["8", "9", "10", "11", "12"], await ReadLog(two));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public async Task An_append_with_a_retention_count_below_one_throws_and_leaves_the_log_unchanged(int keep)
    {
        var store = await OpenStoreAsync();
        var term = await GetWritableTermAsync(store, CreateTerm("node-1", 5));
        await store.AppendAsync(term, "log", "kept", 9, default).AsTask().WaitAsync(WaitTimeout);
        var exception = await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            async () => await store.AppendAsync(term, "log", "refused", keep, default).AsTask().WaitAsync(WaitTimeout));
        Assert.Equal("keep", exception.ParamName);
        Assert.Equal(["kept"], await ReadLog(store));
    }

    [Fact]
    public async Task Concurrent_writes_of_one_term_are_all_stored()
    {
        var store = await OpenStoreAsync();
        var term = CreateTerm("node-1", 5);
        await Task.WhenAll(Enumerable.Range(0, 10).SelectMany(n => (Task[])
            [
                Task.Run(() => Write(store, term, $"key-{n}", "x")),
                Task.Run(() => Append(store, term, "log", $"{n}", 50)),
            ]));
        Assert.Equal(10, (await Read(store, "key-")).Count);
        Assert.Equal(10, (await ReadLog(store)).Distinct().Count());
    }

    [Fact]
    public async Task A_stale_writer_that_races_with_its_successor_never_overwrites_the_successors_value()
    {
        var (one, two) = await OpenTwoStoresAsync();
        for (var round = 1; round <= 10; round++)
        {
            var (old, next) = (CreateTerm("node-1", round * 2), CreateTerm("node-2", (round * 2) + 1));
            await Write(one, old, "key", "old");
            var stale = WriteUntilRejected(one, old, _ => { });
            await Write(two, next, "key", "new");
            Assert.Equal([new("key", "new")], await Read(two, "key"));
            await stale.WaitAsync(WaitTimeout);
            Assert.Equal([new("key", "new")], await Read(one, "key"));
        }
    }

    [Fact]
    public async Task An_acknowledged_ledger_write_is_visible_to_a_new_leader_that_races_with_the_write()
    {
        var (one, two) = await OpenTwoStoresAsync();
        for (var round = 1; round <= 10; round++)
        {
            var (old, next) = (CreateTerm("node-1", round * 2), CreateTerm("node-2", (round * 2) + 1));
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var lastAcknowledged = -1;
            var writing = WriteUntilRejected(one, old, write =>
            {
                lastAcknowledged = write;
                started.TrySetResult();
            });
            await started.Task.WaitAsync(WaitTimeout);
            await Write(two, next, "other", "x");
            await writing.WaitAsync(WaitTimeout);
            // A write that was in flight when the successor fenced it off may be stored even though it was rejected.
            Assert.InRange(
                int.Parse((await Read(two, "key"))["key"], CultureInfo.InvariantCulture),
                lastAcknowledged,
                lastAcknowledged + 1);
        }
    }

    [Fact]
    public async Task Each_election_has_a_separate_ledger_and_fence()
    {
        var store = await OpenStoreAsync();
        await Write(store, CreateTerm("node-1", 9), "key", "x");
        await Append(store, CreateTerm("node-1", 9), "log", "x", 9);
        var other = Election + "-2";
        await Write(store, CreateTerm("node-1", 5) with { Election = other }, "key", "y");
        Assert.Empty(await store.ReadLogAsync(other, "log", default).AsTask().WaitAsync(WaitTimeout));
        Assert.Equal([new("key", "x")], await Read(store, string.Empty));
    }

    /// <summary>Writes 0, 1, 2 and so on with the given term until the store rejects the term as stale.</summary>
    private Task WriteUntilRejected(IElectionStore store, Term term, Action<int> onAcknowledged) => Task.Run(async () =>
    {
        var deadline = Clock.After(WaitTimeout);
        await Assert.ThrowsAsync<StaleTermException>(async () =>
        {
            for (var write = 0; Clock.GetTimestamp() < deadline; write++)
            {
                await WriteWithKnownOutcome(store, term, $"{write}");
                onAcknowledged(write);
            }
        });
    });

    /// <summary>
    /// A store may not know the outcome of a write that is in flight when its term ends. It must know that of the next.
    /// </summary>
    private async Task WriteWithKnownOutcome(IElectionStore store, Term term, string value)
    {
        try
        {
            await Write(store, term, "key", value);
        }
        catch (StoreUnavailableException)
        {
            await Write(store, term, "key", value);
        }
    }

    private Term CreateTerm(string node, long token) => new(Election, new CandidateId(node, "mine"), token);

    private async Task Write(IElectionStore store, Term term, string key, string value) =>
        await store.WriteAsync(await GetWritableTermAsync(store, term), key, value, default).AsTask()
            .WaitAsync(WaitTimeout);

    private async Task Append(IElectionStore store, Term term, string log, string entry, int keep) =>
        await store.AppendAsync(await GetWritableTermAsync(store, term), log, entry, keep, default).AsTask()
            .WaitAsync(WaitTimeout);

    private Task<IReadOnlyDictionary<string, string>> Read(IElectionStore store, string prefix) =>
        store.ReadAsync(Election, prefix, default).AsTask().WaitAsync(WaitTimeout);

    private Task<IReadOnlyList<string>> ReadLog(IElectionStore store) =>
        store.ReadLogAsync(Election, "log", default).AsTask().WaitAsync(WaitTimeout);
}
