using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// A server that restarted, crashed or was promoted loses its locks but keeps its tables. Candidates wait for an
/// unreleased term to expire, because its leader may still trust it. After a crash or a promotion they also wait for a
/// released term, because a later term may have been lost.
/// </summary>
public sealed class RecoveryTests : RecoveryFacts
{
    private int _stoppedPid;

    public override async ValueTask DisposeAsync()
    {
        if (_stoppedPid != 0)
            Signal.Send(_stoppedPid, Signal.Continue);
        await base.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_backend_crash_the_next_term_waits_for_the_lease_to_expire(bool released)
    {
        // On a busy machine, the recovery alone would outlast a shorter lease.
        var leaseDuration = TimeSpan.FromSeconds(8);
        var (one, before) = await LeadAsync(leaseDuration, released);
        var start = await Server.QueryAsync("SELECT pg_postmaster_start_time()");
        var faultAt = Clock.GetTimestamp();
        var checkpointer = await PidOfAsync("checkpointer");
        Signal.Send(checkpointer, Signal.Kill);
        // Until the postmaster notices the crash, the server keeps running and may grant a released lease immediately.
        await Until(() => IsReplacedAsync(checkpointer), "the server has recovered");
        await AssertNextTermAsync(Server.ConnectionString, before, faultAt, leaseDuration, immediately: false);
        Assert.Equal(start, await Server.QueryAsync("SELECT pg_postmaster_start_time()"));
        Assert.Equal(
            RenewAnswer.Lost,
            await one.RenewAsync(before, leaseDuration, CancellationToken.None).AsTask().WaitAsync(WaitTimeout));
    }

    [Fact]
    public Task After_a_standby_promotion_the_next_term_waits_for_lease_expiry() => PromoteAsync(released: false);

    [Fact]
    public Task After_a_standby_promotion_the_next_term_waits_even_for_a_released_lease_to_expire() =>
        PromoteAsync(released: true);

    private async Task PromoteAsync(bool released)
    {
        // Create the tables first, so that their rows show when the standby has received the term.
        await LeadAsync(LeaseDuration, released: true);
        var standby = DisposeAfterTest(await PostgresServer.StandbyOfAsync(Server));
        var (_, before) = await LeadAsync(LeaseDuration, released);
        await Until(
            async () =>
                await standby.QueryAsync(
                    $"SELECT (released_token = token) = {released} FROM election_terms WHERE token = {before.Token}")
                        is true,
            "the standby has the term");
        // Let the standby run for longer than the lease duration, so that its start time reveals nothing about the last
        // term.
        await Until(
            async () =>
                await standby.QueryAsync(
                    "SELECT clock_timestamp() - pg_postmaster_start_time() " +
                    $"> interval '{LeaseDuration.TotalSeconds} s'") is true,
            "the standby has run for one lease duration");
        var faultAt = Clock.GetTimestamp();
        Assert.Equal(true, await standby.QueryAsync("SELECT pg_promote()"));
        await AssertNextTermAsync(standby.ConnectionString, before, faultAt, LeaseDuration, immediately: false);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_term_that_was_lost_in_a_crash_must_expire_even_if_the_previous_term_was_released(
        bool isPreviousHolder)
    {
        var leaseDuration = TimeSpan.FromSeconds(5);
        var (_, before) = await LeadAsync(leaseDuration, released: true);
        await FreezeWalWriterAsync();
        var (_, lost) = await LeadAsync(leaseDuration, released: false, durable: false);
        var faultAt = Clock.GetTimestamp();
        Server.Kill();
        await Server.RestartAsync(keepData: true);
        Assert.Equal(before.Token, await Server.QueryAsync("SELECT token FROM election_terms"));
        await AssertNextTermAsync(
            Server.ConnectionString,
            lost,
            faultAt,
            leaseDuration,
            immediately: false,
            isPreviousHolder ? before.Candidate : null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_term_is_flushed_to_disk_only_if_a_crash_could_lose_its_duration_or_reuse_its_token(
        bool isSynchronousCommitOff)
    {
        if (isSynchronousCommitOff)
            await Server.QueryAsync(
                "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET synchronous_commit = off', current_database()); " +
                "END $$");
        var first = await LeadAsync(TimeSpan.FromMinutes(1), released: true);
        await FreezeWalWriterAsync();
        var flushed = await GetFlushLsnAsync();
        await AcquireWhenAvailable(CreateStore(), () =>
            new Candidacy("another", new CandidateId("node-1", "1"), TimeSpan.FromMinutes(1)));
        flushed = await AssertFlushedAsync(flushed, "a first term");
        var sameDuration = await LeadAsync(TimeSpan.FromMinutes(1), released: true, durable: false);
        Assert.Equal(flushed, await GetFlushLsnAsync());
        var longer = await LeadAsync(TimeSpan.FromMinutes(2), released: false, durable: false);
        flushed = await AssertFlushedAsync(flushed, "a term with a longer lease duration");
        Assert.Equal(
            RenewAnswer.Renewed,
            await longer.Store.RenewAsync(longer.Term, TimeSpan.FromMinutes(3), CancellationToken.None));
        flushed = await AssertFlushedAsync(flushed, "an extended lease duration");
        await longer.Store.ReleaseAsync(longer.Term, CancellationToken.None);
        Assert.Equal(flushed, await GetFlushLsnAsync());
        var ahead = CreateCandidacy("node-1", TimeSpan.FromMinutes(1));
        ahead.SawToken(longer.Term.Token + 1_000_000_000_000);
        await AcquireWhenAvailable(CreateStore(), () => ahead);
        await AssertFlushedAsync(flushed, "a token that is ahead of the server's time");
        Assert.True(sameDuration.Term.Token > first.Term.Token);
    }

    [Fact]
    public async Task On_Aurora_a_term_that_follows_a_handover_survives_a_crash()
    {
        await Server.QueryAsync("CREATE FUNCTION aurora_version() RETURNS text RETURN '16.4.0'");
        await LeadAsync(LeaseDuration, released: true);
        await FreezeWalWriterAsync();
        var (_, term) = await LeadAsync(LeaseDuration, released: false, durable: false);

        Server.Kill();
        await Server.RestartAsync(keepData: true);

        Assert.Equal(term.Token, await Server.QueryAsync("SELECT token FROM election_terms"));
    }

    [Fact]
    public async Task A_marker_that_has_survived_a_crash_does_not_vouch_for_a_release()
    {
        Assert.SkipWhen(
            await Server.QueryAsync("SELECT current_setting('server_version_num')::int < 150000") is true,
            "Needs PostgreSQL 15.");
        var (_, before) = await LeadAsync(LeaseDuration, released: true);
        var marker = await Server.QueryAsync("SELECT format('(true, %L, %L)', mark, made) FROM election_marker");

        Server.Kill();
        await Server.RestartAsync(keepData: true);
        var faultAt = Clock.GetTimestamp();
        await Server.QueryAsync($"INSERT INTO election_marker VALUES {marker} ON CONFLICT DO NOTHING");

        await AssertNextTermAsync(Server.ConnectionString, before, faultAt, LeaseDuration, immediately: false);
    }

    /// <summary>
    /// Stops the WAL writer process, which flushes asynchronous commits, so that a crash loses all of them.
    /// </summary>
    private async Task FreezeWalWriterAsync() => Signal.Send(_stoppedPid = await PidOfAsync("walwriter"), Signal.Stop);

    private async Task<string> GetFlushLsnAsync() =>
        (string)(await Server.QueryAsync("SELECT pg_current_wal_flush_lsn()::text"))!;

    private async Task<string> AssertFlushedAsync(string before, string description)
    {
        var now = await GetFlushLsnAsync();
        Assert.False(before == now, $"The commit of {description} was not flushed to disk.");
        return now;
    }

    private async Task<bool> IsReplacedAsync(int checkpointer)
    {
        try
        {
            return await Server.QueryAsync("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                is int current &&
                current != checkpointer;
        }
        catch (Npgsql.NpgsqlException)
        {
            return false;
        }
    }

    private async Task<int> PidOfAsync(string process) =>
        (int)(await Server.QueryAsync($"SELECT pid FROM pg_stat_activity WHERE backend_type = '{process}'"))!;
}
