using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Creates the tables of all elections on demand, in the first schema of the user's search path. If the tables already
/// exist anywhere on that path, they are used, and the user needs no CREATE permission.
/// </summary>
internal sealed class PostgresSchema(StoreConnections connections, PostgresErrors errors, SearchPathCheck? searchPath)
{
    public const string WaitersTable = """
        election_waiters (
            election text NOT NULL, node_id text COLLATE "C" NOT NULL, incarnation text COLLATE "C" NOT NULL,
            priority integer NOT NULL, backend_pid integer NOT NULL, presence integer NOT NULL,
            PRIMARY KEY (election, node_id, incarnation))
        """;

    private const int CreateTimeoutSeconds = 30;

    // Each table is listed with one of its columns, which distinguishes it from a user's table with the same name.
    private static readonly string InspectTables = $"""
        SELECT bool_and(to_regclass(name) IS NOT NULL) FILTER (WHERE name <> 'election_waiters'),
            (SELECT relpersistence <> 'u' FROM pg_class WHERE oid = to_regclass('election_marker')),
            to_regclass('election_waiters') IS NOT NULL,
            min(to_regclass(name)::text) FILTER (WHERE NOT EXISTS (SELECT FROM pg_attribute
                WHERE attrelid = to_regclass(name) AND attname = own)),
            current_schema(),
            (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('election_terms')),
            {SearchPathCheck.Columns("election_terms")}
        FROM (VALUES ('election_terms', 'released_token'), ('election_marker', 'mark'), ('node_records', 'instance_id'),
            ('election_ledger', 'token'), ('election_ledger_fence', 'incarnation'), ('election_log', 'position'),
            ('election_waiters', 'presence')) AS t (name, own)
        """;

    private const string Create = $"""
        CREATE TABLE IF NOT EXISTS election_terms (
            election text PRIMARY KEY, token bigint NOT NULL, released_token bigint NOT NULL DEFAULT 0,
            node_id text NOT NULL, incarnation text NOT NULL, address text, priority integer NOT NULL,
            since timestamptz NOT NULL, lease_ms bigint NOT NULL,
            backend_pid integer NOT NULL, lock_key bigint NOT NULL, server_epoch text NOT NULL);
        CREATE UNLOGGED TABLE IF NOT EXISTS election_marker (
            one boolean PRIMARY KEY DEFAULT true CHECK (one),
            mark uuid NOT NULL DEFAULT gen_random_uuid(), made timestamptz NOT NULL DEFAULT clock_timestamp());
        CREATE TABLE IF NOT EXISTS node_records (
            election text NOT NULL, id text NOT NULL, instance_id text NOT NULL,
            status text NOT NULL, last_heartbeat timestamptz NOT NULL, term bigint NOT NULL,
            priority integer NOT NULL, address text,
            created_at timestamptz NOT NULL DEFAULT now(), updated_at timestamptz NOT NULL DEFAULT now(),
            PRIMARY KEY (election, id, instance_id));
        CREATE TABLE IF NOT EXISTS election_ledger_fence (
            election text PRIMARY KEY, token bigint NOT NULL, node_id text NOT NULL, incarnation text NOT NULL);
        CREATE TABLE IF NOT EXISTS election_ledger (
            election text NOT NULL, key text NOT NULL, value text NOT NULL, token bigint NOT NULL,
            PRIMARY KEY (election, key));
        CREATE TABLE IF NOT EXISTS election_log (
            election text NOT NULL, log text NOT NULL, position bigint GENERATED ALWAYS AS IDENTITY,
            entry text NOT NULL, token bigint NOT NULL,
            PRIMARY KEY (election, log, position));
        CREATE UNLOGGED TABLE IF NOT EXISTS {WaitersTable}
        """;

    public static string[] TableNames =>
    [
        "election_terms", "election_marker", "node_records", "election_ledger", "election_ledger_fence", "election_log",
        "election_waiters",
    ];

    public async Task<Tables> EnsureAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        var found = await InspectAsync(connection, cancellationToken);
        if (found.HasRequiredTables && found.HasWaitersTable)
            return found;
        try
        {
            await using var create = connection.Batch(
            [
                .. connections.Schema is { } schema
                    ? [SearchPath(schema, isLocal: true)]
                    : Array.Empty<NpgsqlBatchCommand>(),
                // IF NOT EXISTS is not enough: concurrent creators collide in the catalog (23505).
                // The commit does not wait for a standby, whose outage must not prevent the election.
                Sql.Command(
                    "SELECT pg_advisory_xact_lock($1), set_config('synchronous_commit', 'local', true)",
                    AdvisoryLockKeys.SchemaKey),
                // Even with IF NOT EXISTS, creating a schema requires a permission on the database.
                .. connections.Schema is { } missing && !found.HasSchema
                    ? [new($"CREATE SCHEMA IF NOT EXISTS {Sql.Quoted(missing)}")]
                    : Array.Empty<NpgsqlBatchCommand>(),
                .. Create.Split(';').Select(statement => new NpgsqlBatchCommand(statement)),
            ]);
            create.Timeout = CreateTimeoutSeconds;
            // The tables are created in one round trip, because the server would wait forever for a frozen client
            // inside an open transaction.
            await create.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (PostgresException exception)
            when (found.HasRequiredTables && exception.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            // An older version created the required tables, and this user may use them but not create election_waiters.
        }
        catch (PostgresException exception)
            when (connections.Schema is { } name && !found.HasSchema &&
                exception.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw errors.SchemaIsInaccessible(name, exception);
        }

        return await InspectAsync(connection, cancellationToken);
    }

    /// <summary>
    /// Runs statements in the election's schema, without changing the search path beyond their transaction.
    /// </summary>
    public async Task<List<T>> QueryAsync<T>(
        NpgsqlConnection connection,
        NpgsqlBatchCommand[] statements,
        Func<NpgsqlDataReader, T> readRow,
        CancellationToken cancellationToken)
    {
        if (connections.Schema is not { } schema)
            return await connection.QueryAsync(statements, readRow, cancellationToken);
        await using var batch = connection.Batch([SearchPath(schema, isLocal: true), .. statements]);
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        await reader.NextResultAsync(cancellationToken);
        return await reader.ReadRowsAsync(readRow, cancellationToken);
    }

    public static NpgsqlBatchCommand SearchPath(string schema, bool isLocal) =>
        Sql.Command("SELECT set_config('search_path', $1, $2)", Sql.Quoted(schema), isLocal);

    private async Task<Tables> InspectAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        (await QueryAsync(connection, [new(InspectTables)], Read, cancellationToken))[0];

    private Tables Read(NpgsqlDataReader row)
    {
        // election_marker is no longer UNLOGGED, because it was restored or altered. Its row would survive a crash, so
        // candidates would not wait for the terms that were lost in the crash to expire.
        if (row[1] is true)
            throw errors.CreateException(
                "the table election_marker is not UNLOGGED, so a server crash would go undetected; as its owner, " +
                "run ALTER TABLE election_marker SET UNLOGGED");
        if (row[3] is string foreign)
            throw errors.CreateException(
                $"the table {foreign} exists and does not belong to the election; rename it, or give the election a " +
                $"separate schema (Search Path in the connection string, or the store's Schema option)");
        if (connections.Schema is null)
            searchPath?.Inspect(row);
        errors.Schema = row[4] as string;
        return new Tables(row.GetBoolean(0), row.GetBoolean(2), row[4] is string, row[5] as string);
    }

    /// <summary>
    /// Describes which tables exist, and in which schema. An election can run without the table of waiters.
    /// </summary>
    public sealed record Tables(bool HasRequiredTables, bool HasWaitersTable, bool HasSchema, string? Schema);
}
