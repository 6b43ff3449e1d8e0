using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests how <see cref="ElectionOptions.FailoverOnDisconnect"/> affects the failover after a leader's session ends.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class DisconnectTests(PostgresServer server) : PostgresFacts(server)
{
    [Theory]
    [InlineData("DELETE FROM election_ledger WHERE election = ''")]
    [InlineData("UPDATE election_ledger SET token = token + 3600e6 WHERE election = ''")]
    public async Task A_missing_renewal_or_a_clock_that_stepped_back_costs_the_leaders_whole_lease(string change)
    {
        var leaseDuration = TestLeases.Short;
        await Acquire(CreateStore(), CreateCandidacy("node-1", leaseDuration));
        await Server.QueryAsync(change);
        var ended = Clock.GetTimestamp();
        await TerminateHolderAsync();

        var next = await Acquire(CreateStore(), CreateCandidacy("node-2", leaseDuration / 2));

        Assert.InRange(Clock.GetElapsedTime(ended, next.AnchoredAt), leaseDuration, TimeSpan.MaxValue);
    }

    [Fact]
    public async Task A_successor_waits_only_for_the_rest_of_the_lease_of_an_ended_session()
    {
        var rest = TimeSpan.FromSeconds(1);
        var first = await Acquire(CreateStore(), CreateCandidacy("node-1", LongLease));
        await AgeRenewalAsync(LongLease - rest);
        await TerminateHolderAsync();

        var next = await Acquire(CreateStore(), CreateCandidacy("node-2", LongLease));

        Assert.InRange(Clock.GetElapsedTime(first.AnchoredAt, next.AnchoredAt), rest, LongLease / 2);
    }

    [Fact]
    public async Task A_lease_counts_from_its_last_renewal_after_its_session_has_ended()
    {
        var store = CreateStore();
        var first = await Acquire(store, CreateCandidacy("node-1"));
        await AgeRenewalAsync(LongLease);
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, first));
        await TerminateHolderAsync();

        await AssertCandidateWaitsAsync();
    }

    /// <summary>Amazon Aurora keeps the marker, and promotes a reader without restarting it.</summary>
    [Fact]
    public async Task A_server_that_hides_a_failover_is_not_trusted_to_have_the_last_renewal()
    {
        var leaseDuration = TestLeases.Short;
        await Acquire(CreateStore(), CreateCandidacy("node-0", election: $"{Election}-other"));
        await Until(
            () => QueryScalarAsync<bool>("SELECT now() - made > $1 FROM election_marker", leaseDuration),
            "the server is older than a lease");
        var first = await Acquire(CreateStore(), CreateCandidacy("node-1", leaseDuration));
        await AgeRenewalAsync(leaseDuration);
        await Server.QueryAsync(
            $"UPDATE election_terms SET server_epoch = '1' || server_epoch WHERE election = '{Election}'");
        await TerminateHolderAsync();

        var next = await Acquire(CreateStore(), CreateCandidacy("node-2", leaseDuration));

        Assert.InRange(Clock.GetElapsedTime(first.AnchoredAt, next.AnchoredAt), leaseDuration, TimeSpan.MaxValue);
    }

    /// <summary>A function on the search path replaces the server's clock for the election's sessions.</summary>
    [Fact]
    public async Task A_follower_does_not_shorten_a_lease_after_the_servers_clock_has_stepped_forward()
    {
        var schema = $"clock_{Guid.NewGuid():N}";
        await Server.QueryAsync($"""
            CREATE SCHEMA {schema};
            CREATE TABLE {schema}.step AS SELECT interval '0' AS size;
            CREATE FUNCTION {schema}.now() RETURNS timestamptz STABLE RETURN pg_catalog.now() + (TABLE {schema}.step)
            """);
        var stepped = $"{Server.ConnectionString};Search Path={schema},pg_catalog";
        var leaseDuration = TimeSpan.FromSeconds(8);
        var first = await Acquire(CreateStore(stepped), CreateCandidacy("node-1", leaseDuration));
        var next = Acquire(CreateStore(stepped), CreateCandidacy("node-2", leaseDuration));
        await Until(
            async () => next.IsCompleted ||
                await QueryScalarAsync<bool>($"SELECT EXISTS (TABLE {schema}.election_waiters)"),
            "node-2 has read the server's clock");

        await Server.QueryAsync($"""
            UPDATE {schema}.step SET size = '1 hour';
            COMMIT;
            SELECT pg_terminate_backend(backend_pid) FROM {schema}.election_terms WHERE node_id = 'node-1'
            """);

        var waited = Clock.GetElapsedTime(first.AnchoredAt, (await next).AnchoredAt);
        Assert.InRange(waited, leaseDuration, TimeSpan.MaxValue);
    }

    [Fact]
    public async Task A_late_release_of_an_old_term_does_not_end_the_wait_for_a_newer_one()
    {
        var store = CreateStore();
        var first = await Acquire(store, CreateCandidacy("node-0"));
        await store.ReleaseAsync(first.Term, TestCancellation);
        await Acquire(CreateStore(), CreateCandidacy("node-1"));
        await TerminateHolderAsync();

        await store.ReleaseAsync(first.Term, TestCancellation);

        await AssertCandidateWaitsAsync();
    }

    [Fact]
    public async Task A_leader_whose_session_ended_hands_over_when_its_work_has_ended_and_logs_no_second_leader()
    {
        var (log, workEnds) = (new CapturingLogger(), new TaskCompletionSource());
        using var host = await StartHostAsync("node-1", log, options => options.WhileLeading.Add(_ => workEnds.Task));
        var leader = host.GetElection(Election);
        await Until(() => leader.IsLeader, "node-1 leads");
        var next = Acquire(CreateStore(), CreateCandidacy("node-2", LongLease));
        await UntilWaiting(1);

        await TerminateHolderAsync();
        await Until(() => Contains(log, "has closed; stepping down"), "node-1 has noticed");
        Assert.False(next.IsCompleted);
        // Otherwise node-1 campaigns again, and a priority would give node-2 a head start of only 100 ms.
        leader.Standby = true;
        workEnds.SetResult();

        Assert.False((await next).PreviousTermReleased);
        Assert.False(Contains(log, "may have been two leaders"));
        await host.StopAsync(TestCancellation);
    }

    [Fact]
    public async Task A_lease_whose_session_ended_is_not_vacated_while_a_caller_holds_its_leadership()
    {
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = LongLease, WarmUp = false };
        await using var node = new Candidate(Election, CreateStore(), options);
        await using var leadership = await node.CampaignAsync(TestCancellation);
        var next = Campaign(CreateStore(), CreateCandidacy("node-2", priority: 1));
        await UntilWaiting(1);

        await TerminateHolderAsync();

        // A node campaigns again only after it has decided whether to release its lost term.
        await Until(() => next.IsCompleted || node.Leadership?.Token > leadership.Token, "a new term has begun");
        Assert.False(next.IsCompleted, "Another node leads while the caller still works.");
    }

    [Fact]
    public async Task Handovers_leave_no_renewal_records_behind()
    {
        var store = CreateStore();
        await store.ReleaseAsync((await Acquire(store, CreateCandidacy("node-1"))).Term, TestCancellation);
        const string Count = "SELECT count(*) FROM election_ledger WHERE election = ''";
        var before = await QueryScalarAsync<long>(Count);

        for (var term = 0; term < 5; term++)
            await store.ReleaseAsync((await Acquire(store, CreateCandidacy("node-1"))).Term, TestCancellation);

        Assert.InRange(await QueryScalarAsync<long>(Count), 0, before);
    }

    [Fact]
    public async Task A_release_or_a_reconnecting_leader_causes_no_wait()
    {
        var (store, candidacy) = (CreateStore(), CreateCandidacy("node-1", LongLease));
        var first = await Acquire(store, candidacy);
        await TerminateHolderAsync();
        await Until(async () => await TryRenewAsync(store, first.Term) == RenewAnswer.Lost, "the leader notices");
        var second = await Acquire(store, candidacy);

        var next = Acquire(CreateStore(), CreateCandidacy("node-2", LongLease));
        await UntilWaiting(1);
        await store.ReleaseAsync(second.Term, TestCancellation);
        Assert.True((await next).PreviousTermReleased);
    }

    [Fact]
    public async Task With_FailoverOnDisconnect_failover_is_immediate_and_its_time_counts_from_the_sessions_end()
    {
        await using var proxy = new TcpProxy(Server.Port);
        await Acquire(CreateStore(Through(proxy)), CreateCandidacy("node-1"));
        var log = new CapturingLogger();
        using var host = await StartHostAsync("node-2", log, options => options.FailoverOnDisconnect = true);
        await UntilWaiting(1);
        await Until(() => host.GetElection(Election).Leader is not null, "node-2 sees the leader");

        proxy.Cut();
        await Until(() => Contains(log, "There was no leader"), "the failover is logged");
        Assert.Matches(
            "node-1 lost its database session; node-2 acquired .* There was no leader for .* m?s after its session " +
            @"ended, and at most \d+\.\d s after its last renewal",
            string.Concat(log.Lines));
        await host.StopAsync(TestCancellation);
    }

    private static bool Contains(CapturingLogger log, string text) =>
        string.Concat(log.Lines).Contains(text, StringComparison.Ordinal);

    /// <summary>A candidate registers as waiting only after an attempt to acquire the lease.</summary>
    private async Task AssertCandidateWaitsAsync()
    {
        await UntilSessionIsGone("node-1");
        var next = Campaign(CreateStore(), CreateCandidacy("node-2"));
        await Until(async () => next.IsCompleted || await CountWaitingAsync() == 1, "node-2 has tried");
        Assert.False(next.IsCompleted, "The lease was acquired before it had expired.");
    }

    private async Task<IHost> StartHostAsync(string node, CapturingLogger log, Action<ElectionOptions> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.AddElection(Election, options =>
        {
            options.NodeId = node;
            options.WarmUp = false;
            options.LeaseDuration = LongLease;
            configure(options);
        }).UsePostgres(Source);
        var host = builder.Build();
        await host.StartAsync(TestCancellation);
        return host;
    }
}
