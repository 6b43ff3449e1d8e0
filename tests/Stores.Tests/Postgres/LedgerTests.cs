using AspireElection.Conformance;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Sql;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>The ledger's contract with asynchronous commits, and with writes that are held up.</summary>
public sealed class LedgerTests(PostgresServer server) : StoreTestBase, IClassFixture<PostgresServer>
{
    [Theory]
    [InlineData("postgres")]
    [InlineData("sql")]
    public async Task Acknowledged_writes_survive_a_crash_although_sessions_commit_asynchronously(string kind)
    {
        await server.QueryAsync("ALTER SYSTEM SET wal_writer_delay = '10s'");
        await server.RestartAsync(keepData: true);
        var store = Open("Options=-c synchronous_commit=off", kind);
        var term = new Term(Election, new("node-1", "1"), 1);
        await store.WriteAsync(term, "key", "first", default);
        await server.QueryAsync("CHECKPOINT");

        await store.WriteAsync(term, "key", "second", default);
        await server.CrashAsync();
        store = Open("Options=-c synchronous_commit=off", kind);
        Assert.Equal("second", (await store.ReadAsync(Election, "key", default))["key"]);

        await store.AppendAsync(term, "log", "entry", 9, default);
        await server.CrashAsync();
        Assert.Equal(["entry"], await Open(kind: kind).ReadLogAsync(Election, "log", default));
    }

    [Fact]
    public async Task Grouped_writes_keep_their_order_and_only_those_of_older_terms_are_refused()
    {
        var proxy = DisposeAfterTest(new TcpProxy(server.Port));
        var (delayed, direct) = (Open($"Port={proxy.Port}"), Open());
        var write = StoreCapabilities.Of(delayed).WriteGroupedAsync!;
        var beforeGrant = (await Acquire(direct, CreateCandidacy("node-1"))).Term;
        await direct.ReleaseAsync(beforeGrant, default);
        await Acquire(direct, CreateCandidacy("node-2"));
        var (current, beforeWrite) = (TermOf("current", 1), TermOf("written", 1));
        await direct.WriteAsync(TermOf("written", 2), "key", "newer", default);
        await write(current, "key", "first", default);

        proxy.BlackHole();
        var accepted = Task.WhenAll(
            write(current, "key", "second", default).AsTask(),
            write(current, "key", "third\0", default).AsTask(),
            write(current, "other", "value", default).AsTask());
        Task[] stale =
            [write(beforeGrant, "key", "", default).AsTask(), write(beforeWrite, "key", "", default).AsTask()];
        proxy.Heal();
        await accepted.WaitAsync(WaitTimeout);

        foreach (var refused in stale)
            await Assert.ThrowsAsync<StaleTermException>(() => refused.WaitAsync(WaitTimeout));
        var entries = await direct.ReadAsync(current.Election, "", default);
        Assert.Equal(("third\0", "value"), (entries["key"], entries["other"]));
        Assert.Equal("newer", (await direct.ReadAsync(beforeWrite.Election, "key", default))["key"]);
        Assert.Empty(await direct.ReadAsync(Election, "key", default));

        Term TermOf(string suffix, long token) => new($"{Election}-{suffix}", new("node-1", "1"), token);
    }

    [Fact]
    public async Task A_canceled_grouped_write_does_not_hold_up_or_cancel_the_others()
    {
        var proxy = DisposeAfterTest(new TcpProxy(server.Port));
        var write = StoreCapabilities.Of(Open($"Port={proxy.Port}")).WriteGroupedAsync!;
        var term = new Term(Election, new("node-1", "1"), 1);
        await write(term, "kept", "first", default);
        using var cancellation = new CancellationTokenSource();

        proxy.BlackHole();
        var kept = write(term, "kept", "second", default).AsTask();
        var canceled = write(term, "canceled", "", cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled.WaitAsync(WaitTimeout));
        proxy.Heal();
        await kept.WaitAsync(WaitTimeout);

        Assert.Equal("second", (await Open().ReadAsync(Election, "kept", default))["kept"]);
    }

    [Fact]
    public async Task A_write_that_the_network_delays_does_not_overwrite_a_later_one()
    {
        var proxy = DisposeAfterTest(new TcpProxy(server.Port));
        var (delayed, direct) = (Open($"Port={proxy.Port}"), Open());
        var term = new Term(Election, new("node-1", "1"), 1);
        await delayed.WriteAsync(term, "key", "first", default);

        proxy.BlackHole();
        var second = delayed.WriteAsync(term, "key", "second", default).AsTask();
        await direct.WriteAsync(term, "key", "third", default);
        proxy.Heal();
        await second.WaitAsync(WaitTimeout);

        Assert.Equal("third", (await direct.ReadAsync(Election, "key", default))["key"]);
    }

    [Fact]
    public async Task The_first_read_of_a_term_waits_for_a_write_that_began_before_the_grant()
    {
        var (one, two) = (Open(), Open());
        var former = (await Acquire(one, CreateCandidacy("node-1"))).Term;
        await one.WriteAsync(former, "key", "100", default);
        var blocker = DisposeAfterTest(new NpgsqlConnection(server.ConnectionString + ";Pooling=false"));
        await blocker.OpenAsync();
        await using (var block = new NpgsqlCommand("BEGIN; SELECT FROM election_ledger FOR UPDATE", blocker))
            await block.ExecuteNonQueryAsync();
        await one.ReleaseAsync(former, default);
        var late = one.WriteAsync(former, "key", "200", default).AsTask();
        await Until(async () => await CountBlockedAsync() == 1, "the write is blocked");
        await Acquire(two, CreateCandidacy("node-2"));

        var first = two.ReadAsync(Election, "key", default).AsTask();
        await Until(async () => first.IsCompleted || await CountBlockedAsync() == 2, "the read has reached the server");
        await blocker.CloseAsync();
        await late.WaitAsync(WaitTimeout);

        Assert.Equal("200", (await first.WaitAsync(WaitTimeout))["key"]);
    }

    private async Task<long> CountBlockedAsync() => (long)(await server.QueryAsync(
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE 'WITH fence%'"))!;

    private IElectionStore Open(string settings = "", string kind = "postgres")
    {
        var source = NpgsqlDataSource.Create($"{server.ConnectionString};{settings}");
        IElectionStore store = kind == "sql" ? SqlStore.Create(source) : new PostgresStore(source);
        DisposeAfterTest(store);
        DisposeAfterTest(source);
        return store;
    }
}
