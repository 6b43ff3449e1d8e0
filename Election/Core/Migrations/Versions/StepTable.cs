using System.Data.Common;
using System.Globalization;
using AspireElection.Stores;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Migrations;

/// <summary>Accesses <c>election_migration_steps</c> in the schema of a step, through its service.</summary>
/// <param name="election">The name of the main election.</param>
/// <param name="service">The type of a context, a data source or a connection.</param>
/// <param name="scopes">Creates a scope for each access, so that the step receives an unused service.</param>
internal sealed class StepTable(string election, Type service, IServiceScopeFactory scopes) : IStepTable
{
    public const string Name = "election_migration_steps";

    private const string Columns = "service, ordinal, name, version, succeeded";

    /// <summary>Returns the statement with which an operator adds a row.</summary>
    public static string DescribeInsert(string table, string election, VersionedStep step) => Insert(
        table,
        Quote(election),
        FormattableString.Invariant(
            $"{Quote(step.Service)}, {step.Position}, {Quote(step.Name ?? "")}, {Quote(step.Version)}, 1"));

    public Task<StepTables?> ReadAsync(CancellationToken cancellationToken) => UseAsync<StepTables?>(
        async session =>
        {
            var own = await TryReadAsync(session, session.Schema) ?? new(session.Table, []);
            foreach (var schema in session.SearchPath.Where(schema => schema != session.Schema))
            {
                if (await TryReadAsync(session, schema) is { } shared)
                    return new(own, shared);
            }

            return new(own);
        },
        ifMissing: () => new(new(Name, [])),
        ifUnsupported: null,
        cancellationToken);

    public Task<ApplicationTables> FindTablesAsync(CancellationToken cancellationToken) => UseAsync(
        async session =>
        {
            var tables = await session.QueryAsync(
                session.Dialect.ListTables, row => (Schema: row.GetString(0), Name: row.GetString(1)));
            tables.RemoveAll(table => IsBookkeeping(table.Name));
            if (tables.Count == 0)
                return ApplicationTables.None;

            // SQL Server ignores the case of a schema's name by default.
            return tables.Exists(table => table.Schema.Equals(session.Schema, StringComparison.OrdinalIgnoreCase))
                ? ApplicationTables.InStepSchema
                : ApplicationTables.OnlyInOtherSchemas;
        },
        ifMissing: () => ApplicationTables.None,
        ifUnsupported: ApplicationTables.InStepSchema,
        cancellationToken);

    public Task<bool> HasAppliedMigrationsAsync(CancellationToken cancellationToken) => UseAsync(
        session => session.Client.HasAppliedMigrationsAsync(cancellationToken),
        ifMissing: () => false,
        ifUnsupported: false,
        cancellationToken);

    public Task<string?> TryAddAsync(StepRow? row, CancellationToken cancellationToken) => UseAsync(
        async session =>
        {
            try
            {
                await AddAsync(session, row);
                return null;
            }
            catch (DbException refused) when (!DatabaseOutage.IsShownBy(refused))
            {
                cancellationToken.ThrowIfCancellationRequested();
                return refused.Message;
            }
        },
        ifMissing: () => throw new InvalidOperationException($"The database of {service.Name} does not exist."),
        ifUnsupported: "the database is not supported",
        cancellationToken);

    private static string Quote(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    private static string Insert(string table, string election, string values) =>
        $"INSERT INTO {table} (election, number, {Columns}) SELECT {election}, COALESCE(MAX(number), 0) + 1, " +
        $"{values} FROM {table} WHERE election = {election}";

    /// <summary>These tables exist before the first step runs, and have none of the application's data.</summary>
    private static bool IsBookkeeping(string table) =>
        EnsureCreatedFilter.IsHidden(table) || table.StartsWith("__EFMigrations", StringComparison.OrdinalIgnoreCase);

    private static StepRow ReadRow(DbDataReader row)
    {
        var name = row.GetString(2);
        var step = new VersionedStep(row.GetString(0), NumberAt(1), name.Length == 0 ? null : name, row.GetString(3));
        var outcome = (StepOutcome)NumberAt(4);
        return new(step, Enum.IsDefined(outcome) ? outcome : StepOutcome.Succeeded);

        int NumberAt(int column) => Convert.ToInt32(row.GetValue(column), CultureInfo.InvariantCulture);
    }

    private async Task<StepRows?> TryReadAsync(Session session, string schema)
    {
        if (!await session.HasTableAsync(schema))
            return null;

        var table = session.Dialect.TableIn(schema);
        var sql = $"SELECT {Columns} FROM {table} WHERE election = {session.Marker(0)} ORDER BY number";
        return new(table, await session.QueryAsync(sql, ReadRow, election));
    }

    private async Task AddAsync(Session session, StepRow? row)
    {
        // A user who may only write to existing tables cannot even run CREATE TABLE IF NOT EXISTS.
        if (!await session.HasTableAsync(session.Schema))
        {
            if (!await session.HasSchemaAsync())
                await CreateSchemaAsync(session, row);

            var text = session.Dialect.TextType;
            await session.ExecuteAsync(
                $"CREATE TABLE {session.Table} (election varchar(128) NOT NULL, number int NOT NULL, " +
                $"service {text} NOT NULL, ordinal int NOT NULL, name {text} NOT NULL, version {text} NOT NULL, " +
                "succeeded int NOT NULL, PRIMARY KEY (election, number))");
        }

        if (row is not ({ } step, var outcome))
            return;

        object[] values = [election, step.Service, step.Position, step.Name ?? "", step.Version, (int)outcome];
        var markers = string.Join(", ", Enumerable.Range(1, values.Length - 1).Select(session.Marker));
        await session.ExecuteAsync(Insert(session.Table, session.Marker(0), markers), values);
    }

    /// <summary>A later migration may create the schema, and fail if it exists. Only a doubt cannot wait.</summary>
    private static Task CreateSchemaAsync(Session session, StepRow? row) => row?.Outcome is null or StepOutcome.InDoubt
        ? session.ExecuteAsync($"CREATE SCHEMA {session.Dialect.Delimit(session.Schema)}")
        : throw new InvalidOperationException($"The schema {session.Schema} does not exist.");

    private object Resolve(IServiceProvider services)
    {
        var client = services.GetRequiredService(service);
        return client is DbDataSource source && NpgsqlHosts.OffersChoice(source)
            ? NpgsqlHosts.Choose(source, "PreferPrimary")
            : client;
    }

    private async Task<T> UseAsync<T>(
        Func<Session, Task<T>> use, Func<T> ifMissing, T ifUnsupported, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.Start("bookkeeping");
        await using var scope = scopes.CreateAsyncScope();
        ClientConnection? client = null;
        StepServer? server = null;
        try
        {
            // The application's factory may open the connection.
            client = ClientConnection.Of(Resolve(scope.ServiceProvider));
            // A step may choose its database itself.
            var hasDatabase = !string.IsNullOrEmpty(client?.Connection.ConnectionString);
            if (!hasDatabase || StepDialect.Of(client!.Connection) is not { } dialect)
                return ifUnsupported;

            server = new(client.Connection);
            // Opening would create the file, which EF Core then takes for an existing database.
            var isSqlite = ReferenceEquals(dialect, StepDialect.Sqlite);
            if (isSqlite && await client.IsMissingForContextAsync(cancellationToken))
                return ifMissing();

            await client.OpenAsync(cancellationToken);
            // An in-memory database may not outlast this connection.
            var isInMemory = isSqlite && !File.Exists(client.Connection.DataSource);
            return isInMemory ? ifUnsupported : await use(await Session.BeginAsync(client, dialect, cancellationToken));
        }
        catch (Exception exception)
        {
            if (!await StepDialect.IsDatabaseMissingAsync(exception, server, cancellationToken))
                throw;

            return ifMissing();
        }
        finally
        {
            if (client is not null)
                await client.DisposeAsync();
        }
    }

    private sealed record Session(ClientConnection Client, StepDialect Dialect, CancellationToken CancellationToken)
    {
        public IReadOnlyList<string> SearchPath { get; private init; } = [];

        /// <summary>The schema of the step's data. Empty if the server has no schemas, or the path has none.</summary>
        public string Schema { get; private init; } = "";

        public string Table => Dialect.TableIn(Schema);

        public static async Task<Session> BeginAsync(
            ClientConnection client, StepDialect dialect, CancellationToken cancellationToken)
        {
            var session = new Session(client, dialect, cancellationToken);
            if (dialect.ListSearchPath is null)
                return session;

            var path = await session.QueryAsync(dialect.ListSearchPath, row => row.GetString(0));
            return session with { SearchPath = path, Schema = client.FindSchema() ?? path.FirstOrDefault("") };
        }

        public async Task<bool> HasSchemaAsync() =>
            Schema.Length == 0 || (await QueryAsync(Dialect.FindSchema!, _ => true, Schema)).Count > 0;

        public string Marker(int index) => Dialect.HasNamedParameters ? $"@p{index}" : $"${index + 1}";

        public async Task<bool> HasTableAsync(string schema) =>
            (await QueryAsync(Dialect.FindTable, _ => true, Dialect.ListSearchPath is null ? [] : [schema])).Count > 0;

        public async Task ExecuteAsync(string sql, params object[] values) => await QueryAsync(sql, _ => true, values);

        public async Task<List<T>> QueryAsync<T>(string sql, Func<DbDataReader, T> read, params object[] values)
        {
            await using var command = Client.Connection.CreateCommand();
            command.CommandText = sql;
            foreach (var (index, value) in values.Index())
            {
                var parameter = command.CreateParameter();
                parameter.ParameterName = Dialect.HasNamedParameters ? Marker(index) : "";
                parameter.Value = value;
                command.Parameters.Add(parameter);
            }

            List<T> rows = [];
            await using var reader = await command.ExecuteReaderAsync(CancellationToken);
            while (await reader.ReadAsync(CancellationToken))
                rows.Add(read(reader));
            return rows;
        }
    }
}
