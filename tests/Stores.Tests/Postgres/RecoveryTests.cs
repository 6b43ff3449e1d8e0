using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>
/// A server that restarted, crashed or was promoted forgets its locks, not its tables: a term that was not released is
/// waited out, because its leader may still trust in it. After a crash or a promotion so is one that was released: the term
/// after it may be lost.
/// </summary>
public sealed class RecoveryTests : RecoveryFacts
{
    private int _stopped;

    public override async ValueTask DisposeAsync()
    {
        if (_stopped != 0)
            Signal.Send(_stopped, Signal.Continue);
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData(true, Traits = ["Run", "all"])]
    [InlineData(false)]
    public async Task After_the_crash_of_a_backend_a_term_is_waited_out(bool released)
    {
        var (one, before) = await LeadAsync(Lease, released);
        var start = await Server.QueryAsync("SELECT pg_postmaster_start_time()");
        var broken = Clock.GetTimestamp();
        var checkpointer = await PidOfAsync("checkpointer");
        Signal.Send(checkpointer, Signal.Kill);
        // Until the postmaster notices the crash, the server runs on and may grant a released lease immediately.
        await Until(() => IsReplacedAsync(checkpointer), "the server has recovered");
        await FollowAsync(Server.ConnectionString, before, broken, Lease, immediately: false);
        Assert.Equal(start, await Server.QueryAsync("SELECT pg_postmaster_start_time()"));
        Assert.Equal(RenewAnswer.Lost, await one.RenewAsync(before, Lease, CancellationToken.None).AsTask().WaitAsync(Bound));
    }

    [Fact]
    public Task After_a_promotion_a_term_is_waited_out() => PromoteAsync(released: false);

    [Fact, FullTier]
    public Task After_a_promotion_a_released_term_is_waited_out() => PromoteAsync(released: true);

    private async Task PromoteAsync(bool released)
    {
        // With its tables, so that a standby which has the term is known by their rows.
        await LeadAsync(Lease, released: true);
        var standby = Keep(await PostgresServer.StandbyOfAsync(Server));
        var (_, before) = await LeadAsync(Lease, released);
        await Until(
            async () => await standby.QueryAsync($"SELECT (released_token = token) = {released} FROM election_terms WHERE token = {before.Token}") is true,
            "the standby has the term");
        // It has been up for longer than the lease: its own start says nothing about the last term.
        await Until(
            async () => await standby.QueryAsync($"SELECT clock_timestamp() - pg_postmaster_start_time() > interval '{Lease.TotalSeconds} s'") is true,
            "the standby is up for a lease");
        var broken = Clock.GetTimestamp();
        Assert.Equal(true, await standby.QueryAsync("SELECT pg_promote()"));
        await FollowAsync(standby.ConnectionString, before, broken, Lease, immediately: false);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["Run", "all"])]
    public async Task A_term_whose_row_a_crash_took_is_waited_out_though_the_one_before_was_released(bool byItsHolder)
    {
        var lease = TimeSpan.FromSeconds(5);
        var (_, before) = await LeadAsync(lease, released: true);
        await DiskStandsStillAsync();
        var (_, lost) = await LeadAsync(lease, released: false, durable: false);
        var broken = Clock.GetTimestamp();
        Server.Kill();
        await Server.RestartAsync(keepData: true);
        Assert.Equal(before.Token, await Server.QueryAsync("SELECT token FROM election_terms"));
        await FollowAsync(Server.ConnectionString, lost, broken, lease, immediately: false, byItsHolder ? before.Candidate : null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["Run", "all"])]
    public async Task A_term_is_on_disk_before_it_counts_where_another_would_not_be_outlasted_or_have_its_number(bool notByDefault)
    {
        if (notByDefault)
            await Server.QueryAsync("DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET synchronous_commit = off', current_database()); END $$");
        var first = await LeadAsync(TimeSpan.FromMinutes(1), released: true);
        await DiskStandsStillAsync();
        var flushed = await FlushedAsync();
        await AcquireOnceBack(NewStore(), () => new Candidacy("another", new CandidateId("node-1", "1"), TimeSpan.FromMinutes(1)));
        flushed = await GrewAsync(flushed, "a first term");
        var asLong = await LeadAsync(TimeSpan.FromMinutes(1), released: true, durable: false);
        Assert.Equal(flushed, await FlushedAsync());
        var longer = await LeadAsync(TimeSpan.FromMinutes(2), released: false, durable: false);
        flushed = await GrewAsync(flushed, "a longer lease");
        Assert.Equal(RenewAnswer.Renewed, await longer.Store.RenewAsync(longer.Term, TimeSpan.FromMinutes(3), CancellationToken.None));
        flushed = await GrewAsync(flushed, "a lease that was made longer");
        await longer.Store.ReleaseAsync(longer.Term, CancellationToken.None);
        Assert.Equal(flushed, await FlushedAsync());
        var ahead = Stand("node-1", TimeSpan.FromMinutes(1));
        ahead.SawToken(longer.Term.Token + 1_000_000_000_000);
        await AcquireOnceBack(NewStore(), () => ahead);
        await GrewAsync(flushed, "a number that is ahead of the server's time");
        Assert.True(asLong.Term.Token > first.Term.Token);
    }

    /// <summary>
    /// The server writes what no commit waits for by a process of its own, which is stopped: a crash takes all of it then.
    /// </summary>
    private async Task DiskStandsStillAsync() => Signal.Send(_stopped = await PidOfAsync("walwriter"), Signal.Stop);

    private async Task<string> FlushedAsync() => (string)(await Server.QueryAsync("SELECT pg_current_wal_flush_lsn()::text"))!;

    private async Task<string> GrewAsync(string before, string what)
    {
        var now = await FlushedAsync();
        Assert.False(before == now, $"{what} waits for no disk");
        return now;
    }

    private async Task<bool> IsReplacedAsync(int checkpointer)
    {
        try
        {
            return await Server.QueryAsync("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'") is int current && current != checkpointer;
        }
        catch (Npgsql.NpgsqlException)
        {
            return false;
        }
    }

    private async Task<int> PidOfAsync(string process) =>
        (int)(await Server.QueryAsync($"SELECT pid FROM pg_stat_activity WHERE backend_type = '{process}'"))!;
}
