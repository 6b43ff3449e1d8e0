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
    /// <summary>Locks the fence, and affects no row if the term is stale. Takes <see cref="Sql.ForTerm"/>.</summary>
    public const string Acquire = """
        INSERT INTO election_fence AS f (election, token, node_id, incarnation) VALUES ($1, $2, $3, $4)
        ON CONFLICT (election) DO UPDATE
            SET token = excluded.token, node_id = excluded.node_id, incarnation = excluded.incarnation
            WHERE f.token < excluded.token
            OR (f.token, f.node_id, f.incarnation) = (excluded.token, excluded.node_id, excluded.incarnation)
        """;

    public const string Table = "election_fence";

    private const string Create = $"CREATE TABLE IF NOT EXISTS {Table} ({PostgresFenceTable.Columns})";

    // These settings make the server cancel the statement of a disconnected client and abort the transaction of an
    // unresponsive one.
    private const string Timeouts = """
        set_config('idle_in_transaction_session_timeout', $4, true), set_config('lock_timeout', $5, true),
            CASE WHEN version() ~* 'linux' THEN set_config('client_connection_check_interval', '1000', true) END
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

    /// <summary>
    /// Creates the statement that precedes <see cref="Acquire"/>. A caller may send both itself once a transaction of
    /// <see cref="BeginAsync"/> has committed.
    /// </summary>
    /// <param name="more">Further expressions to evaluate, separated by commas.</param>
    public NpgsqlBatchCommand CreateSettings(string? more = null)
    {
        var select = _mayAnnounce is true ? $"{PostgresFenceHolders.Announce}, {Timeouts}" : $"SELECT {Timeouts}";
        return Sql.Command(
            more is null ? select : $"{select}, {more}",
            term.Election,
            term.Token,
            Table,
            Sql.Milliseconds(leaseDuration),
            Sql.Milliseconds(PostgresFenceHolders.LockTimeoutFor(leaseDuration)));
    }

    /// <summary>Commits a transaction that only locks the fence, which is a write even if the term is stale.</summary>
    public Task TouchAsync(CancellationToken cancellationToken) =>
        connection.RunAsync([CreateSettings(), Sql.ForTerm(term, Acquire)], cancellationToken);

    private async Task EnsureTableAsync(CancellationToken cancellationToken)
    {
        if (SourcesWithFenceTable.TryGetValue(dataSource, out _))
            return;

        // A role that may only write to existing tables cannot even run CREATE TABLE IF NOT EXISTS.
        if (await connection.RunAsync([new("SELECT to_regclass('election_fence') IS NULL")], cancellationToken) is true)
        {
            await connection.RunAsync(
                [new($"SELECT {PostgresFenceTable.CreationLock}::text"), new(Create)], cancellationToken);
        }

        SourcesWithFenceTable.AddOrUpdate(dataSource, dataSource);
    }

    private async Task LockAsync(NpgsqlBatchCommand[] following, CancellationToken cancellationToken)
    {
        var acquire = Sql.ForTerm(term, Acquire);
        await using var batch = connection.Batch([CreateSettings(), acquire, .. following]);
        await batch.ExecuteNonQueryAsync(cancellationToken);
        if (acquire.RecordsAffected == 1)
            return;

        ElectionTelemetry.StaleWriteRefused(term, "postgres");
        throw new StaleTermException(term);
    }
}
