using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Conformance;

/// <summary>The fencing, durability and order that <see cref="ILedger"/> promises, with granted terms.</summary>
public abstract partial class StoreConformance<TStore>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_former_leader_cannot_change_the_ledger_once_its_successor_has_read_it(bool readsLog)
    {
        var (one, two) = await OpenTwoStoresAsync();
        var former = (await Acquire(one, CreateCandidacy("node-1"))).Term;
        await WriteKey(one, former, "100");
        await Release(one, former);
        await Acquire(two, CreateCandidacy("node-2"));

        await (readsLog ? ReadLog(two) : (Task)Read(two, "key"));

        await Assert.ThrowsAsync<StaleTermException>(() => WriteKey(one, former, "200"));
        await Assert.ThrowsAsync<StaleTermException>(
            () => one.AppendAsync(former, "log", "late", 9, default).AsTask().WaitAsync(WaitTimeout));
        Assert.Equal([new("key", "100")], await Read(two, string.Empty));
        Assert.Empty(await ReadLog(two));
    }

    [Fact]
    public async Task A_successors_read_of_a_single_value_matches_its_key_exactly_and_fences_off_the_former_leader()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var former = (await Acquire(one, CreateCandidacy("node-1"))).Term;
        await WriteKey(one, former, string.Empty);
        await Release(one, former);
        await Acquire(two, CreateCandidacy("node-2"));

        Assert.Equal(string.Empty, await ReadValue("key"));

        await Assert.ThrowsAsync<StaleTermException>(() => WriteKey(one, former, "late"));
        Assert.Null(await ReadValue("ke"));
        Assert.Null(await ReadValue("KEY"));

        Task<string?> ReadValue(string key) =>
            two.ReadValueAsync(Election, key, default).AsTask().WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task The_first_read_of_a_successor_is_final_although_the_former_leader_keeps_writing()
    {
        var (former, successor) = await OpenTwoStoresAsync();
        var term = (await Acquire(former, CreateCandidacy("node-0"))).Term;
        for (var round = 1; round <= 4; round++, (former, successor) = (successor, former))
        {
            await WriteKey(former, term, "first");
            var writing = KeepWritingAsync(former, term);
            await Release(former, term);
            term = (await Acquire(successor, CreateCandidacy($"node-{round}"))).Term;

            var first = await Read(successor, "key");
            await Assert.ThrowsAsync<StaleTermException>(() => writing);

            Assert.Equal(first, await Read(successor, "key"));
        }

        static Task KeepWritingAsync(IElectionStore store, Term term) => Task.Run(async () =>
        {
            for (var (write, end) = (0, Clock.After(WaitTimeout * 2)); Clock.GetTimestamp() < end; write++)
                await IsAvailableAsync(() => WriteKey(store, term, $"{term.Token} {write}"));
        });
    }

    [Fact]
    public async Task An_acknowledged_ledger_write_survives_a_crash_of_the_server()
    {
        var store = await OpenStoreAsync();
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        await store.AppendAsync(term, "log", "entry", 9, default).AsTask().WaitAsync(WaitTimeout);
        await WriteKey(store, term, "value");

        await CrashServerAsync();

        var reader = await OpenStoreAsync();
        await Until(() => IsAvailableAsync(() => Read(reader, "key")), "the store is available");
        Assert.Equal([new("key", "value")], await Read(reader, "key"));
        Assert.Equal(["entry"], await ReadLog(reader));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Overlapping_writes_of_one_term_to_one_key_take_effect_in_call_order(bool cancelsEarlierCalls)
    {
        var store = await OpenStoreAsync();
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        for (var round = 0; round < 5; round++)
        {
            using var abandon = new CancellationTokenSource();
            var earlier = Enumerable.Range(0, 7)
                .Select(write => store.WriteAsync(term, "key", $"{write}", abandon.Token).AsTask()).ToList();
            var last = WriteKey(store, term, $"last of round {round}");
            if (cancelsEarlierCalls)
                await abandon.CancelAsync();

            await last;
            foreach (var write in earlier)
                Assert.True(
                    await Record.ExceptionAsync(() => write.WaitAsync(WaitTimeout))
                        is null or OperationCanceledException,
                    $"An earlier write failed: {write.Exception}");
            Assert.Equal([new("key", $"last of round {round}")], await Read(store, "key"));
        }
    }

    [Fact]
    public async Task A_deletion_removes_only_its_key_and_is_refused_for_a_former_leader()
    {
        var (one, two) = await OpenTwoStoresAsync();
        var former = (await Acquire(one, CreateCandidacy("node-1"))).Term;
        await DeleteKey(one, former);
        await WriteKey(one, former, "100");
        await one.WriteAsync(former, "key/other", "kept", default).AsTask().WaitAsync(WaitTimeout);

        await DeleteKey(one, former);
        Assert.Equal([new("key/other", "kept")], await Read(two, "key"));

        await WriteKey(one, former, "200");
        await Release(one, former);
        await Acquire(two, CreateCandidacy("node-2"));
        await Read(two, "key");
        await Assert.ThrowsAsync<StaleTermException>(() => DeleteKey(one, former));
        Assert.Equal("200", (await Read(two, "key"))["key"]);
    }

    [Fact]
    public async Task Overlapping_writes_and_deletions_of_one_key_take_effect_in_call_order()
    {
        var store = await OpenStoreAsync();
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        await DeleteKey(store, term);
        for (var round = 0; round < 5; round++)
        {
            await Task.WhenAll(WriteKey(store, term, "first"), WriteKey(store, term, "second"), DeleteKey(store, term));
            Assert.Empty(await Read(store, "key"));

            await Task.WhenAll(DeleteKey(store, term), WriteKey(store, term, "last"));
            Assert.Equal([new("key", "last")], await Read(store, "key"));
            await DeleteKey(store, term);
        }
    }

    private static async Task DeleteKey(IElectionStore store, Term term)
    {
        try
        {
            await store.DeleteAsync(term, "key", default).AsTask().WaitAsync(WaitTimeout);
        }
        catch (NotSupportedException)
        {
            Assert.Skip($"Implement {nameof(ILedger.DeleteAsync)} to test deletions.");
        }
    }

    private static Task WriteKey(IElectionStore store, Term term, string value) =>
        store.WriteAsync(term, "key", value, default).AsTask().WaitAsync(WaitTimeout);

    private static async Task<bool> IsAvailableAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (StoreUnavailableException)
        {
            return false;
        }
    }
}
