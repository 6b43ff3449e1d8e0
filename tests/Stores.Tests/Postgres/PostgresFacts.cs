using AspireElection.Conformance;
using AspireElection.Faults.Harness;
using AspireElection.Stores.Postgres;
using AspireElection.Stores.Tests.Servers;
using Npgsql;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>What the facts about the PostgreSQL store have in common: stores, candidates and a look into the server.</summary>
public abstract class PostgresFacts(PostgresServer server) : StoreFacts
{
    private NpgsqlDataSource? _source;

    protected PostgresServer Server { get; } = server;

    protected NpgsqlDataSource Source => _source ??= NpgsqlDataSource.Create(Server.ConnectionString);

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        if (_source is not null)
            await _source.DisposeAsync();
    }

    protected PostgresStore NewStore(string? connectionString = null, bool behindSessionPooler = false) =>
        Keep(new PostgresStore(connectionString ?? Server.ConnectionString, Clock) { BehindSessionPooler = behindSessionPooler });

    internal string Through(TcpProxy proxy) => new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Port = proxy.Port }.ConnectionString;

    protected static async Task<RenewAnswer> Renew(IElectionStore store, Grant grant, TimeSpan? lease = null) =>
        await store.RenewAsync(grant.Term, lease ?? LongLease, CancellationToken.None).AsTask().WaitAsync(Bound);

    protected async Task<T> AskAsync<T>(string sql, params object[] values)
    {
        await using var command = Source.CreateCommand(sql);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        return (T)(await command.ExecuteScalarAsync().WaitAsync(Bound))!;
    }

    protected async Task MakeTablesAsync() => await NewStore().ListAsync(Election, CancellationToken.None);

    /// <summary>How many wait for the seat of an election, as the register of a database has it; parameter 1 is the election.</summary>
    internal const string CountWaitingSql = """
        SELECT count(*) FROM election_waiters w JOIN pg_locks l ON l.pid = w.backend_pid
        WHERE election = $1 AND l.locktype = 'advisory' AND l.granted AND l.objsubid = 2 AND l.objid::bigint = w.presence
        """;

    /// <summary>Ends the sessions that hold the seat, as an administrator does.</summary>
    protected Task<long> TerminateHolderAsync() => AskAsync<long>(
        "SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE locktype = 'advisory' AND granted AND (classid::bigint << 32 | objid::bigint) = $1",
        SeatKey.OfOlder(Election));

    protected Task<long> CountWaitingAsync() => AskAsync<long>(
        CountWaitingSql, Election);

    protected Task UntilWaiting(int count) => Until(async () => await CountWaitingAsync() == count, $"{count} wait in line");

    protected static TimeSpan Since(long timestamp) => Clock.GetElapsedTime(timestamp);
}
