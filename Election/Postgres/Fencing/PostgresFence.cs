using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Fencing;

/// <summary>Begins the fenced transactions of one term on an open connection, which the caller owns.</summary>
internal sealed class PostgresFence(
    NpgsqlConnection connection, NpgsqlDataSource dataSource, Term term, TimeSpan leaseDuration)
{
    private const string Table = "election_fence";

    // IF NOT EXISTS is not enough: two sessions that create the table concurrently collide in the catalog (23505).
    private const string LockForCreation =
        "SELECT pg_advisory_xact_lock(hashtextextended('AspireElection fence', 0))::text";

    private const string Create = """
        CREATE TABLE IF NOT EXISTS election_fence (
            election text PRIMARY KEY, token bigint NOT NULL, node_id text NOT NULL, incarnation text NOT NULL)
        """;

    // These settings make the server cancel the statement of a disconnected client and abort the transaction of an
    // unresponsive one.
    private const string SetTimeouts = """
        SELECT set_config('idle_in_transaction_session_timeout', $1, true), set_config('lock_timeout', $2, true),
            CASE WHEN version() ~* 'linux' THEN set_config('client_connection_check_interval', '1000', true) END
        """;

    private const string AcquireFence = """
        INSERT INTO election_fence AS f (election, token, node_id, incarnation) VALUES ($1, $2, $3, $4)
        ON CONFLICT (election) DO UPDATE
            SET token = excluded.token, node_id = excluded.node_id, incarnation = excluded.incarnation
            WHERE f.token < excluded.token
            OR (f.token, f.node_id, f.incarnation) = (excluded.token, excluded.node_id, excluded.incarnation)
        """;

    private static readonly ConditionalWeakTable<NpgsqlDataSource, object> SourcesWithFenceTable = [];

    private bool? _mayAnnounce;

    /// <summary>
    /// Begins a transaction and locks the fence. Only the first call waits for older terms, so a further call requires
    /// that the first transaction has committed. After an exception, the caller must close the connection.
    /// </summary>
    /// <param name="following">
    /// Statements to send in the same round trip. They also run for a stale term, so a rollback must undo them.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<NpgsqlTransaction> BeginAsync(NpgsqlBatchCommand[] following, CancellationToken cancellationToken)
    {
        try
        {
            await EnsureTableAsync(cancellationToken);
            // Inside a serializable transaction, its read of the table would conflict with other elections' fences.
            _mayAnnounce ??= await new PostgresFenceHolders(connection, Table, term, BootClock.Instance)
                .DisplaceOlderAsync(leaseDuration, cancellationToken);
            for (var retries = 0; ; retries++)
            {
                var transaction = await connection.BeginTransactionAsync(cancellationToken);
                try
                {
                    await LockAsync(following, cancellationToken);
                    return transaction;
                }
                catch (PostgresException exception) when (PostgresErrors.ShouldRetry(exception, retries))
                {
                    // The previous transaction wrote the fence row while this transaction was waiting for it. The retry
                    // sees that write.
                    await transaction.DisposeAsync();
                }
            }
        }
        catch (PostgresException missing) when (missing.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            SourcesWithFenceTable.Remove(dataSource);
            throw;
        }
    }

    private async Task EnsureTableAsync(CancellationToken cancellationToken)
    {
        if (SourcesWithFenceTable.TryGetValue(dataSource, out _))
            return;

        // A role that may only write to existing tables cannot even run CREATE TABLE IF NOT EXISTS.
        if (await connection.RunAsync([new("SELECT to_regclass('election_fence') IS NULL")], cancellationToken) is true)
            await connection.RunAsync([new(LockForCreation), new(Create)], cancellationToken);
        SourcesWithFenceTable.AddOrUpdate(dataSource, dataSource);
    }

    private async Task LockAsync(NpgsqlBatchCommand[] following, CancellationToken cancellationToken)
    {
        var setTimeouts = Sql.Command(
            SetTimeouts,
            Sql.Milliseconds(leaseDuration),
            Sql.Milliseconds(PostgresFenceHolders.LockTimeoutFor(leaseDuration)));
        NpgsqlBatchCommand[] announce =
            _mayAnnounce is true ? [Sql.Command(PostgresFenceHolders.Announce, term.Election, term.Token, Table)] : [];
        var acquire = Sql.ForTerm(term, AcquireFence);
        await using var batch = connection.Batch([setTimeouts, .. announce, acquire, .. following]);
        await batch.ExecuteNonQueryAsync(cancellationToken);
        if (acquire.RecordsAffected == 1)
            return;

        ElectionTelemetry.StaleWriteRefused(term, "postgres");
        throw new StaleTermException(term);
    }
}
