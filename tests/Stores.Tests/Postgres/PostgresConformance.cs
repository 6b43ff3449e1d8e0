using AspireElection.Conformance;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

[Suite(TestSuite.Conformance)]
public sealed class PostgresConformance(PostgresServer server)
    : StoreConformance<PostgresStore>, IClassFixture<PostgresServer>
{
    private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create(server.ConnectionString);

    protected override Func<Task>? Wipe => WipeAsync;

    /// <summary>An orphaned lease ends with its session, which the server closes after one lease duration.</summary>
    protected override bool ReclaimsOrphans => false;

    /// <summary>How long a candidate yields to a higher-ranked waiter before it tries to acquire the lease.</summary>
    protected override TimeSpan ReservationDuration => TimeSpan.FromMilliseconds(90);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _source.DisposeAsync();
    }

    protected override Task CrashServerAsync() => server.CrashAsync();

    protected override Task<PostgresStore> CreateStoreAsync() =>
        Task.FromResult(new PostgresStore(server.ConnectionString, Clock));

    protected override async Task<int> CountWaitingAsync(string election)
    {
        await using var count = _source.CreateCommand(PostgresFacts.CountWaitingSql);
        count.Parameters.Add(new NpgsqlParameter { Value = election });
        try
        {
            return (int)(long)(await count.ExecuteScalarAsync())!;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // No candidate has re-created the waiters table since the server was wiped.
            return 0;
        }
    }

    /// <summary>
    /// Simulates replacing the server with an empty one by terminating all sessions and dropping the tables.
    /// </summary>
    private async Task WipeAsync()
    {
        await using var wipe = _source.CreateCommand("""
            SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
                WHERE datname = current_database() AND pid <> pg_backend_pid();
            DROP TABLE IF EXISTS election_terms, election_marker, node_records, election_ledger, election_ledger_fence,
                election_log, election_waiters
            """);
        await wipe.ExecuteNonQueryAsync();
    }
}
