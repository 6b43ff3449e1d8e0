using AspireElection.Conformance;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Base class for tests of the PostgreSQL store, with helpers that create stores and inspect the server.
/// </summary>
public abstract class PostgresFacts(PostgresServer server) : StoreTestBase
{
    private NpgsqlDataSource? _source;

    protected PostgresServer Server { get; } = server;

    protected NpgsqlDataSource Source => _source ??= NpgsqlDataSource.Create(Server.ConnectionString);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (_source is not null)
            await _source.DisposeAsync();
    }

    protected PostgresStore CreateStore(string? connectionString = null, bool behindSessionPooler = false) =>
        DisposeAfterTest(new PostgresStore(
            connectionString ?? Server.ConnectionString, Clock)
        { BehindSessionPooler = behindSessionPooler });

    internal string Through(TcpProxy proxy) =>
        new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Port = proxy.Port }.ConnectionString;

    protected static async Task<RenewAnswer> Renew(IElectionStore store, Grant grant, TimeSpan? leaseDuration = null) =>
        await store.RenewAsync(grant.Term, leaseDuration ?? LongLease, CancellationToken.None).AsTask()
            .WaitAsync(WaitTimeout);

    protected async Task<T> QueryScalarAsync<T>(string sql, params object[] values)
    {
        await using var command = Source.CreateCommand(sql);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        return (T)(await command.ExecuteScalarAsync().WaitAsync(WaitTimeout))!;
    }

    /// <summary>
    /// Runs a statement in a separate session, which holds the statement's locks until the returned transaction ends.
    /// </summary>
    protected async Task<NpgsqlTransaction> LockAsync(string sql)
    {
        var other = DisposeAfterTest(await Source.OpenConnectionAsync());
        var transaction = await other.BeginTransactionAsync();
        await using var command = new NpgsqlCommand(sql, other, transaction);
        await command.ExecuteNonQueryAsync().WaitAsync(WaitTimeout);
        return transaction;
    }

    /// <summary>Asserts that acquiring a lease fails with a one-line message, and returns that message.</summary>
    protected async Task<string> GetAcquireErrorAsync(PostgresStore store)
    {
        var message = (await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Acquire(store, CreateCandidacy("refused")))).Message;
        Assert.DoesNotContain('\n', message);
        return message;
    }

    protected Task UntilSessionIsGone(string node) => Until(
        async () =>
            await QueryScalarAsync<long>(
                "SELECT count(*) FROM pg_stat_activity WHERE application_name = $1", $"AspireElection 0 {node}") == 0,
        "the node's session has ended");

    protected async Task CreateTablesAsync() => await CreateStore().ListAsync(Election, CancellationToken.None);

    /// <summary>
    /// Counts the live waiters of an election in <c>election_waiters</c>. Parameter 1 is the election.
    /// </summary>
    internal const string CountWaitingSql = """
        SELECT count(*) FROM election_waiters w JOIN pg_locks l ON l.pid = w.backend_pid
        WHERE election = $1 AND l.locktype = 'advisory' AND l.granted AND l.objsubid = 2
            AND l.objid::bigint = w.presence
        """;

    /// <summary>Terminates the sessions that hold the lease, as an administrator would.</summary>
    protected Task<long> TerminateHolderAsync() => QueryScalarAsync<long>(
        "SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE locktype = 'advisory' AND granted AND " +
        "(classid::bigint << 32 | objid::bigint) = $1",
        AdvisoryLockKeys.For(Election, "public"));

    /// <summary>Moves the leader's recorded renewal into the past.</summary>
    protected Task AgeRenewalAsync(TimeSpan time) => QueryScalarAsync<long>(
        "UPDATE election_ledger SET token = token - $2 WHERE election = '' " +
        "AND key = (SELECT lock_key::text FROM election_terms WHERE election = $1) RETURNING token",
        Election,
        (long)time.TotalMicroseconds);

    protected Task<long> CountWaitingAsync() => QueryScalarAsync<long>(CountWaitingSql, Election);

    protected Task UntilWaiting(int count) =>
        Until(async () => await CountWaitingAsync() == count, $"{count} candidate(s) are waiting");

    /// <summary>
    /// Fails unless the higher-priority node acquired the lease. On a busy machine that node may miss its head start of
    /// 100 ms. Another node may then acquire the lease, but only after that time.
    /// </summary>
    protected static void AssertPreferred(string node, Grant grant, long freedAt)
    {
        if (TimingBounds.Enforced || Clock.GetElapsedTime(freedAt, grant.AnchoredAt) < LeaseQueue.PrioritySlot * 0.9)
            Assert.Equal(node, grant.Term.Candidate.NodeId);
    }

    protected static TimeSpan Since(long timestamp) => Clock.GetElapsedTime(timestamp);
}
