using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests a connection string that lists a primary and a standby.</summary>
public sealed class SeveralHostsTests : DedicatedServerFacts
{
    private static readonly TimeSpan s_leaseDuration = TestLeases.Short;

    [Theory, AlsoTimed]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_leads_on_the_promoted_standby_while_the_old_primary_is_unresponsive(bool isFollower)
    {
        await Acquire(CreateStore(), CreateCandidacy("earlier", s_leaseDuration, election: "earlier"));
        var standby = DisposeAfterTest(await PostgresServer.StandbyOfAsync(Server));
        // Npgsql's own timeouts are too long to cause the switch of hosts. The standby is listed first, and only the
        // data source, not the connection string, specifies that the primary is required.
        var hosts = new NpgsqlConnectionStringBuilder(Server.ConnectionString)
        {
            Host = $"127.0.0.1:{standby.Port},127.0.0.1:{Server.Port}",
            Timeout = 120,
            CommandTimeout = 120,
        };
        var source = DisposeAfterTest(new NpgsqlDataSourceBuilder(hosts.ConnectionString).BuildMultiHost());
        var store =
            DisposeAfterTest(new PostgresStore(source.WithTargetSession(TargetSessionAttributes.Primary), Clock));
        var leader = await StartAsync(isFollower ? CreateStore() : store, "node-1");
        await Until(() => leader is { IsLeader: true, Members.Count: > 0 }, "node-1 leads");
        var node = isFollower ? await StartAsync(store, "node-2") : leader;
        await UntilWaiting(isFollower ? 1 : 0);
        var before = leader.Leadership!.Token;
        await Server.QueryAsync("SELECT pg_switch_wal()");
        await Until(
            async () => await standby.QueryAsync($"SELECT true FROM election_terms WHERE token = {before}") is true,
            "the standby has the term");

        Server.Freeze();
        Assert.Equal(true, await standby.QueryAsync("SELECT pg_promote()"));
        var promoted = Clock.GetTimestamp();
        await Wait.UntilAsync(
            () => node.Leadership?.Token > before, "a new term begins", within: TimeSpan.FromSeconds(40));
        var took = Since(promoted);
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"A new term began {took.TotalSeconds:0.0} s after the promotion.");
        TimingBounds.AssertAtMost(s_leaseDuration * 2, took, "The failover");
        Assert.False(isFollower && leader.IsLeader);
        await store.WriteAsync(node.Leadership!.Term, "key", "value", TestCancellation).AsTask().WaitAsync(WaitTimeout);
        Assert.Equal("value", await standby.QueryAsync("SELECT value FROM election_ledger WHERE key = 'key'"));

        // The old primary resumes without being demoted, and a new process lists it first.
        Server.Continue();
        var later = CreateStore($"{Server.ConnectionString};Host=127.0.0.1:{Server.Port},127.0.0.1:{standby.Port}");
        Assert.Equal("value", (await later.ReadAsync(Election, "key", TestCancellation))["key"]);
    }

    [Fact]
    public async Task A_primary_that_was_made_read_only_is_skipped()
    {
        var standby = DisposeAfterTest(await PostgresServer.StandbyOfAsync(Server));
        await standby.QueryAsync("SELECT pg_promote()");
        await Server.QueryAsync("ALTER SYSTEM SET default_transaction_read_only = on");
        await Server.RestartAsync(keepData: true);
        await Acquire(
            CreateStore($"{Server.ConnectionString};Host=127.0.0.1:{Server.Port},127.0.0.1:{standby.Port}"),
            CreateCandidacy("node-1"));
        Assert.Equal("node-1", await standby.QueryAsync("SELECT node_id FROM election_terms"));
    }

    [Fact]
    public async Task A_multi_host_connection_error_names_each_host_and_its_failure()
    {
        using var absent = new RefusingPort();
        var hosts = new NpgsqlConnectionStringBuilder(Server.ConnectionString)
        {
            Host = $"127.0.0.1:{absent.Port},127.0.0.1:{Server.Port}",
            Password = "wrong-secret",
        };
        var message = await GetAcquireErrorAsync(CreateStore(hosts.ConnectionString));
        Assert.Contains($"[127.0.0.1:{absent.Port}] not reached (", message, StringComparison.Ordinal);
        Assert.Contains($"[127.0.0.1:{Server.Port}] password authentication failed", message, StringComparison.Ordinal);
        Assert.DoesNotContain("wrong-secret", message, StringComparison.Ordinal);
    }

    private async Task<Candidate> StartAsync(PostgresStore store, string id)
    {
        var node = DisposeAfterTest(
            new Candidate(Election, store, new ElectionOptions { NodeId = id, LeaseDuration = s_leaseDuration }));
        await node.StartAsync();
        return node;
    }
}
