using AspireElection.Fencing;
using AspireElection.Stores;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests <see cref="PostgresFencedTransaction"/>, which rejects the writes of older terms.</summary>
[Collection(SharedPostgres.Name)]
public sealed class FencedTransactionTests(PostgresServer server) : PostgresFacts(server)
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_fenced_transaction_is_refused_for_an_older_term_or_an_equal_token_of_another_holder()
    {
        await CommitAsync(TermOf("node-1", 6));
        await CommitAsync(TermOf("node-1", 6));
        await Assert.ThrowsAsync<StaleTermException>(() => CommitAsync(TermOf("node-1", 5)));
        await Assert.ThrowsAsync<StaleTermException>(() => CommitAsync(TermOf("node-2", 6)));
        await CommitAsync(TermOf("node-2", 7));
        await Assert.ThrowsAsync<StaleTermException>(() => CommitAsync(TermOf("node-1", 6)));
        Assert.Equal(7, await QueryScalarAsync<long>("SELECT token FROM election_fence WHERE election = $1", Election));
    }

    [Fact]
    public async Task An_uncommitted_transaction_is_rolled_back_and_does_not_advance_the_fence()
    {
        await CommitAsync(TermOf("node-1", 5));
        await using (await BeginAsync(TermOf("node-2", 9)))
        {
            // The fenced transaction is disposed without a commit.
        }

        await CommitAsync(TermOf("node-1", 5));
    }

    [Fact]
    public async Task The_commit_throws_if_a_failed_statement_has_aborted_the_transaction()
    {
        await using var fenced = await BeginAsync(TermOf("node-1", 5));
        await using var command = new NpgsqlCommand("SELECT 1 / 0", fenced.Connection);
        await Assert.ThrowsAsync<PostgresException>(() => command.ExecuteScalarAsync());

        await Assert.ThrowsAsync<InvalidOperationException>(() => fenced.CommitAsync());
    }

    [Fact]
    public async Task Concurrent_first_transactions_create_the_fence_table_without_conflict()
    {
        await QueryScalarAsync<object>("DROP TABLE IF EXISTS election_fence; SELECT 1");
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => CommitAsync(TermOf("node-1", 5))));
    }

    [Fact]
    public async Task An_unresponsive_predecessors_fenced_transaction_does_not_block_the_next_leader()
    {
        var leaseDuration = TestLeases.Short;
        await CommitAsync(TermOf("node-0", 4));
        var frozen = await BeginAsync(TermOf("node-1", 5), leaseDuration);
        await CommitAsync(TermOf("node-2", 6), leaseDuration);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => frozen.CommitAsync());
        // Dapper opens a closed connection by itself.
        await frozen.Connection.OpenAsync();
        await using var write = new NpgsqlCommand("UPDATE election_fence SET token = 0", frozen.Connection);
        await write.ExecuteNonQueryAsync();
        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => frozen.CommitAsync());
        await frozen.DisposeAsync();
        Assert.Equal(6, await QueryScalarAsync<long>("SELECT token FROM election_fence WHERE election = $1", Election));
    }

    [Fact, AlsoTimed]
    public async Task A_predecessors_running_statement_is_ended_after_the_lock_timeout_and_no_other_session_is()
    {
        // The tokens differ in both halves, and the lower half of the older one is the greater.
        const long Token = 7L << 32;
        var leaseDuration = TimeSpan.FromSeconds(2);
        await using var otherElection = await BeginAsync(new Term($"{Election}-2", new("node-1", "mine"), 1));
        await using var unfenced = await LockAsync("SELECT FROM election_fence");
        await using var running = await BeginAsync(TermOf("node-1", Token - 1));
        await using var sleep = new NpgsqlCommand("SELECT pg_sleep(60)", running.Connection);
        var work = sleep.ExecuteNonQueryAsync();
        var before = Clock.GetTimestamp();

        await CommitAsync(TermOf("node-2", Token), leaseDuration);

        Assert.True(Since(before) >= leaseDuration * 2, "The successor waited for less than two lease durations.");
        TimingBounds.AssertAtMost(TimeSpan.FromSeconds(8), Since(before), "The wait for the predecessor");
        var ended = await Assert.ThrowsAsync<PostgresException>(() => work);
        Assert.Equal(PostgresErrorCodes.AdminShutdown, ended.SqlState);
        await otherElection.CommitAsync();
        await unfenced.CommitAsync();
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public async Task A_transaction_of_the_same_or_a_newer_term_is_not_ended(long token)
    {
        await CommitAsync(TermOf("node-0", 4));
        await using var running = await BeginAsync(TermOf("node-1", token));

        var refused = await Assert.ThrowsAsync<PostgresException>(
            () => BeginAsync(TermOf("node-1", 5), TimeSpan.FromSeconds(1)));

        Assert.Equal(PostgresErrorCodes.LockNotAvailable, refused.SqlState);
        await running.CommitAsync();
    }

    [Fact]
    public async Task A_successor_that_may_not_end_its_predecessor_waits_for_the_lock()
    {
        await using var running = await BeginAsync(TermOf("node-1", 5));
        await Server.QueryAsync("CREATE ROLE fenced LOGIN PASSWORD 'fenced'; GRANT ALL ON election_fence TO fenced");
        await using var limited = NpgsqlDataSource.Create($"{Server.ConnectionString};Username=fenced;Password=fenced");
        var options = new SqlFenceOptions { IdleTimeout = TimeSpan.FromSeconds(2) };
        var term = TermOf("node-2", 6);
        var log = new CapturingLogger();
        FenceLog.Register(term, log);

        var beginning = SqlFencedTransaction.BeginAsync(limited, term, options);
        await Until(
            () => QueryScalarAsync<bool>(
                "SELECT count(*) > 0 FROM pg_stat_activity WHERE usename = 'fenced' AND wait_event_type = 'Lock'"),
            "the successor waits for the lock");
        await running.CommitAsync();

        await using var next = await beginning;
        await next.CommitAsync();
        Assert.Contains("term 6 may not end", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_role_that_may_not_use_advisory_locks_can_still_fence()
    {
        await Server.QueryAsync("CREATE DATABASE hardened");
        await Server.QueryAsync(
            """
            CREATE ROLE hardened LOGIN PASSWORD 'hardened'; GRANT ALL ON SCHEMA public TO hardened;
            REVOKE EXECUTE ON FUNCTION pg_try_advisory_xact_lock_shared(int, int) FROM PUBLIC
            """,
            "hardened");
        await using var source = NpgsqlDataSource.Create(
            $"{Server.ConnectionString};Database=hardened;Username=hardened;Password=hardened");

        await using (var native = await PostgresFencedTransaction.BeginAsync(source, TermOf("node", 6), LeaseDuration))
            await native.CommitAsync();

        await Assert.ThrowsAsync<StaleTermException>(() => SqlFencedTransaction.BeginAsync(source, TermOf("node", 5)));
    }

    [Fact]
    public async Task The_statement_of_a_disconnected_predecessor_is_canceled()
    {
        await using var proxy = new TcpProxy(Server.Port);
        await using var cut = NpgsqlDataSource.Create(Through(proxy));
        await CommitAsync(TermOf("node-0", 4));
        await using var running = await PostgresFencedTransaction.BeginAsync(cut, TermOf("node-1", 5), LeaseDuration);
        await using var sleep = new NpgsqlCommand("SELECT pg_sleep(60)", running.Connection);
        var work = sleep.ExecuteNonQueryAsync();
        await Until(
            async () =>
                await QueryScalarAsync<long>("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 1,
            "the predecessor's statement is running");
        var next = CommitAsync(TermOf("node-2", 6));
        proxy.Cut();
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => work);
        // The successor's commit completes well within the lease duration, so the disconnect must have canceled the
        // predecessor's statement. The idle timeout does not end a running statement.
        await next;
    }

    [Fact]
    public async Task The_timeouts_of_a_fenced_transaction_apply_to_it_and_do_not_stay_on_the_pooled_connection()
    {
        var settings =
            new NpgsqlConnectionStringBuilder(Server.ConnectionString) { NoResetOnClose = true, MaxPoolSize = 1 };
        await using var source = NpgsqlDataSource.Create(settings.ConnectionString);
        const string Show =
            "SELECT current_setting('idle_in_transaction_session_timeout') || ' ' || current_setting('lock_timeout')";
        await using (var fenced =
            await PostgresFencedTransaction.BeginAsync(source, TermOf("node-1", 5), TimeSpan.FromSeconds(20)))
        {
            await using var inside = new NpgsqlCommand(Show, fenced.Connection);
            Assert.Equal("20s 41s", await inside.ExecuteScalarAsync());
            await fenced.CommitAsync();
        }

        await using var after = source.CreateCommand(Show);
        Assert.Equal("0 0", await after.ExecuteScalarAsync());
    }

    private Term TermOf(string node, long token) => new(Election, new CandidateId(node, "mine"), token);

    private Task<PostgresFencedTransaction> BeginAsync(Term term, TimeSpan? leaseDuration = null) =>
        PostgresFencedTransaction.BeginAsync(Source, term, leaseDuration ?? LeaseDuration).WaitAsync(WaitTimeout);

    private async Task CommitAsync(Term term, TimeSpan? leaseDuration = null)
    {
        await using var fenced = await BeginAsync(term, leaseDuration);
        await fenced.CommitAsync();
    }
}
