using System.Runtime.CompilerServices;
using AspireElection.Stores;
using AspireElection.Stores.Postgres;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Fencing;

/// <summary>
/// A transaction that is guarded by a fencing token. The database rejects older terms, even if a paused or partitioned
/// process still acts as the leader.
/// </summary>
/// <remarks>
/// Works in any PostgreSQL database (version 14 or later), whichever store the election uses. The highest term that has
/// written is recorded in the table <c>election_fence</c>, which is created on demand in the first schema of the search
/// path. The election's row stays locked until the transaction ends, so the transactions of one election run one at a
/// time. The server aborts a transaction that is idle for one lease duration, so a frozen leader does not block its
/// successor. If it is not idle, the successor waits for at most 21 seconds, and then ends its session.
/// <example>
/// <code>
/// await using var fenced = await PostgresFencedTransaction.BeginAsync(dataSource, term, leaseDuration, cancellation);
/// await using var command = new NpgsqlCommand("CREATE TABLE …", fenced.Connection);
/// await command.ExecuteNonQueryAsync(cancellation);
/// await fenced.CommitAsync(cancellation);
/// </code>
/// </example>
/// </remarks>
public sealed class PostgresFencedTransaction : IAsyncDisposable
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

    private readonly NpgsqlTransaction _transaction;

    private PostgresFencedTransaction(NpgsqlConnection connection, NpgsqlTransaction transaction)
    {
        Connection = connection;
        _transaction = transaction;
    }

    /// <summary>Gets the connection. Commands on this connection run inside the transaction.</summary>
    public NpgsqlConnection Connection { get; }

    /// <summary>Begins a transaction and locks the election's fence row for the given term.</summary>
    /// <param name="dataSource">The database to write to.</param>
    /// <param name="term">The term whose fencing token guards the writes.</param>
    /// <param name="leaseDuration">
    /// How long the transaction may be idle before the server aborts it. Each wait for a lock is limited to twice this
    /// duration plus one second, which is long enough for the transaction of a frozen predecessor to be aborted.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StaleTermException">
    /// A newer term, or another holder with the same fencing token, has already written.
    /// </exception>
    /// <exception cref="NpgsqlException">
    /// The database returned an error, or a transaction that this term may not end still holds the fence (55P03).
    /// </exception>
    public static async Task<PostgresFencedTransaction> BeginAsync(
        NpgsqlDataSource dataSource, Term term, TimeSpan leaseDuration, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(dataSource);
        ArgumentNullException.ThrowIfNull(term);
        var connection = await dataSource.OpenConnectionAsync(cancellationToken);
        return await BeginOnAsync(connection, dataSource, term, leaseDuration, cancellationToken);
    }

    /// <summary>Begins the transaction on an open connection to the data source's database, and owns it.</summary>
    internal static async Task<PostgresFencedTransaction> BeginOnAsync(
        NpgsqlConnection connection,
        NpgsqlDataSource dataSource,
        Term term,
        TimeSpan leaseDuration,
        CancellationToken cancellationToken)
    {
        try
        {
            if (!SourcesWithFenceTable.TryGetValue(dataSource, out _))
            {
                // Check for the table first: a role that may only write to existing tables cannot even run CREATE TABLE
                // IF NOT EXISTS.
                if (await connection.RunAsync([new("SELECT to_regclass('election_fence') IS NULL")], cancellationToken)
                    is true)
                    await connection.RunAsync([new(LockForCreation), new(Create)], cancellationToken);
                SourcesWithFenceTable.AddOrUpdate(dataSource, dataSource);
            }

            // Inside a serializable transaction, its read of the table would conflict with other elections' fences.
            var holders = new PostgresFenceHolders(connection, Table, term, BootClock.Instance);
            var mayAnnounce = await holders.DisplaceOlderAsync(leaseDuration, cancellationToken);
            for (var retries = 0; ; retries++)
            {
                var transaction = await connection.BeginTransactionAsync(cancellationToken);
                try
                {
                    var setTimeouts = Sql.Command(
                        SetTimeouts,
                        Sql.Milliseconds(leaseDuration),
                        Sql.Milliseconds(PostgresFenceHolders.LockTimeoutFor(leaseDuration)));
                    var announce = Sql.Command(PostgresFenceHolders.Announce, term.Election, term.Token, Table);
                    var acquire = Sql.ForTerm(term, AcquireFence);
                    await using var batch =
                        connection.Batch(mayAnnounce ? [setTimeouts, announce, acquire] : [setTimeouts, acquire]);
                    await batch.ExecuteNonQueryAsync(cancellationToken);
                    if (acquire.RecordsAffected == 1)
                        return new PostgresFencedTransaction(connection, transaction);
                    ElectionTelemetry.StaleWriteRefused(term, "postgres");
                    throw new StaleTermException(term);
                }
                catch (PostgresException exception) when (PostgresErrors.ShouldRetry(exception, retries))
                {
                    // The previous transaction wrote the fence row while this transaction was waiting for it. The retry
                    // sees that write.
                    await transaction.DisposeAsync();
                }
            }
        }
        catch (Exception exception)
        {
            if (exception is PostgresException { SqlState: PostgresErrorCodes.UndefinedTable })
                SourcesWithFenceTable.Remove(dataSource);
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Commits the transaction. Its changes are not visible to other sessions until then.</summary>
    /// <exception cref="InvalidOperationException">A statement has failed, which aborted the transaction.</exception>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        try
        {
            // The commit of an aborted transaction rolls back without an error, but a savepoint fails.
            await Connection.RunAsync([new("SAVEPOINT election_fence")], cancellationToken);
            await _transaction.CommitAsync(cancellationToken);
        }
        catch (PostgresException aborted) when (aborted.SqlState == PostgresErrorCodes.InFailedSqlTransaction)
        {
            throw new InvalidOperationException(
                "A statement has failed, so the fenced transaction cannot commit. Repeat the work in a new one.",
                aborted);
        }
    }

    /// <summary>Rolls back the transaction if it was not committed, and returns the connection to the pool.</summary>
    public async ValueTask DisposeAsync()
    {
        using var detached = CallerContext.Leave();
        await _transaction.DisposeAsync();
        await Connection.DisposeAsync();
    }
}
