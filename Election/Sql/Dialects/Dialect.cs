using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace AspireElection.Stores.Sql;

/// <summary>The statements and error codes of one kind of database. Parameters are numbered from <c>@p0</c>.</summary>
internal abstract partial class Dialect
{
    /// <summary>The exclusive upper limit of the number that <see cref="MarkTransaction"/> takes.</summary>
    public const long MaxMark = 9_000_000_000;

    /// <summary>Whether a term may write: its token is higher, or it is the term that wrote last.</summary>
    protected const string FenceCondition = "token < @p1 OR (token = @p1 AND node_id = @p2 AND incarnation = @p3)";

    private const int MaxCreateAttempts = 3;

    private static readonly Dialect[] All =
        [new SqlServerDialect(), new MySqlDialect(), new SqliteDialect(), new PostgreSqlDialect()];

    public abstract SqlDialect Kind { get; }

    /// <summary>Returns the server's time in milliseconds since 1970.</summary>
    public abstract string SelectTime { get; }

    /// <summary>
    /// The driver's timeout for the store's statements. It ends those that cancellation does not, such as a wait for a
    /// lock in SQLite.
    /// </summary>
    public virtual TimeSpan CommandTimeout => RequestTimeout.Max;

    /// <summary>The most partitions of one election.</summary>
    public virtual int MaxPartitions => 512;

    /// <summary>The name of the drivers' connection classes, ignoring case.</summary>
    protected abstract string ConnectionType { get; }

    /// <exception cref="ArgumentException">No dialect is specified, and the connection's type is unknown.</exception>
    public static Dialect Of(DbConnection connection, SqlDialect? specified, string option)
    {
        if (specified is not null)
            return Of(specified.Value);
        for (var type = connection.GetType(); type is not null; type = type.BaseType)
        {
            if (All.FirstOrDefault(d => type.Name.Equals(d.ConnectionType, StringComparison.OrdinalIgnoreCase))
                is { } dialect)
                return dialect;
        }

        throw new UnusableConnectionException(
            $"The connection is a {connection.GetType().Name}, which is not a known driver for SQL Server, MySQL, " +
            $"SQLite or PostgreSQL; if it wraps one of them, set {option}.Dialect");
    }

    public static Dialect Of(SqlDialect kind) => All.Single(dialect => dialect.Kind == kind);

    /// <summary>
    /// Returns the name of the place in which the session finds the table, an empty string if it is unknown or cannot
    /// vary, or null if autocommit is off. The statement is null if sessions do not differ. If a search path
    /// decides the place, <see cref="SearchPathCheck.Columns"/> follow.
    /// </summary>
    public virtual string? DescribeSession(TableName table) => null;

    public virtual string SelectRecords(TableName table, int keys) =>
        $"SELECT record_key, version, content FROM {table} " +
        $"WHERE record_key IN ({string.Join(", ", Enumerable.Range(0, keys).Select(ParameterName))})";

    public virtual TableName Name(string? schema, string table) => string.IsNullOrEmpty(schema)
        ? new(null, table, Quote(table))
        : new(schema, table, $"{Quote(schema)}.{Quote(table)}");

    public abstract string CreateRecordsTable(TableName table);

    /// <summary>Takes the key, version and content. It affects no row, or fails, if the key exists.</summary>
    public virtual string InsertRecord(TableName table) =>
        $"INSERT INTO {table} (record_key, version, content) VALUES (@p0, @p1, @p2) ON CONFLICT DO NOTHING";

    /// <summary>Takes the key, version, content and expected version.</summary>
    public virtual string UpdateRecord(TableName table) =>
        $"UPDATE {table} SET version = @p1, content = {Content("@p2")} WHERE record_key = @p0 AND version = @p3";

    /// <summary>Takes one new version, and then the key, content and expected version of each record.</summary>
    public virtual string UpdateRecords(TableName table, int count) => UpdateRecords(table.Qualified, count);

    /// <summary>Returns 1 if the table exists, and otherwise 0. It never fails a transaction.</summary>
    public abstract string CountTables(TableName table);

    public abstract string CreateFenceTable(TableName table);

    /// <summary>Takes the election. Creates its fence row with token 0 if it is missing.</summary>
    public virtual string InsertFence(TableName table) =>
        $"INSERT INTO {table} (election, token, node_id, incarnation) VALUES (@p0, 0, '', '') ON CONFLICT DO NOTHING";

    /// <summary>
    /// Like <see cref="InsertFence"/>, but fails with <see cref="SqlFailure.Conflict"/> if another session inserts the
    /// row concurrently. Null unless <see cref="InsertFence"/> also locks the keys beside a missing row.
    /// </summary>
    public virtual string? InsertFenceWithoutLock(TableName table) => null;

    /// <summary>
    /// Takes the election, token, node ID and incarnation. It locks the fence row, and affects it unless the term is
    /// stale.
    /// </summary>
    public virtual string AdvanceFence(TableName table) =>
        $"UPDATE {table} SET token = @p1, node_id = @p2, incarnation = @p3 WHERE election = @p0 AND ({FenceCondition})";

    /// <summary>Makes the server end the current transaction if it is idle. Null if the server cannot.</summary>
    public virtual string? LimitIdleTime(TimeSpan limit) => null;

    /// <summary>Whether a successor has to wait for the idle timeout of a frozen term's transaction.</summary>
    public virtual bool OutwaitsIdleTime => false;

    /// <summary>Undoes <see cref="LimitIdleTime"/>. Null if that ends with the transaction.</summary>
    public virtual string? ResetIdleTime => null;

    /// <summary>
    /// Whether the session commits each statement after the server has ended its transaction. Otherwise the server or
    /// its driver refuses them.
    /// </summary>
    public virtual bool AutocommitsAfterEnd => false;

    /// <summary>Whether statements are refused after the server has ended the ambient transaction.</summary>
    public virtual bool RefusesAfterAmbientEnd(DbConnection connection) => !AutocommitsAfterEnd;

    /// <summary>
    /// Keeps the statements after the end of the current transaction from being committed, and returns 1 if autocommit
    /// was on. It includes <see cref="MarkTransaction"/>, and is null unless <see cref="AutocommitsAfterEnd"/>.
    /// </summary>
    public virtual string? GuardSession(TableName table) => null;

    /// <summary>Makes <see cref="GuardSession"/> take effect if an error has just ended the transaction.</summary>
    public virtual string? RenewGuard => null;

    /// <summary>Rolls those statements back, and undoes <see cref="GuardSession"/>.</summary>
    public virtual string? ReleaseSession(bool autocommit) => null;

    /// <summary>
    /// Fails with <see cref="SqlFailure.TransactionEnded"/> if the session has no transaction, and changes nothing.
    /// Null if the server or the driver does not let a transaction end unnoticed.
    /// </summary>
    public virtual string? ProbeTransaction => null;

    /// <summary>
    /// Takes the election and a random number, by which <see cref="CheckTransaction"/> distinguishes this transaction
    /// from one that the session has begun by itself. Null if that needs no mark.
    /// </summary>
    public virtual string? MarkTransaction(TableName table) => null;

    /// <summary>
    /// Takes the values of the mark, if any. Unless the transaction can still commit, it returns 0 or fails with
    /// <see cref="SqlFailure.TransactionEnded"/>, <see cref="SqlFailure.ReadOnly"/> or <see cref="SqlFailure.Locked"/>.
    /// Null if the driver's commit fails in that case.
    /// </summary>
    public virtual string? CheckTransaction(TableName table) => null;

    /// <summary>Whether creating a table commits the current transaction.</summary>
    public virtual bool CommitsOnCreate => false;

    public abstract SqlFailure Classify(DbException exception);

    /// <summary>Opens one of the store's connections.</summary>
    public virtual Task OpenAsync(DbConnection connection, CancellationToken cancellationToken) =>
        connection.OpenAsync(cancellationToken);

    /// <summary>Keeps the pool from lending the connection's session again.</summary>
    public virtual Task EndSessionAsync(DbConnection connection, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    /// <summary>
    /// Returns a query for whether a session is read-only and was opened before now. Null if
    /// <see cref="EndSessionAsync"/> clears the whole pool.
    /// </summary>
    public virtual Task<string?> FindDemotedSessionsAsync(
        DbConnection connection, CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    /// <summary>Converts the content of a record to the parameter that <see cref="Content"/> reads.</summary>
    public virtual string EncodeContent(string content) => content;

    /// <summary>Runs a conditional write, and returns whether it affected a row.</summary>
    public async Task<bool> TryWriteAsync(DbCommand write, CancellationToken cancellationToken) =>
        await CountWrittenAsync(write, cancellationToken) > 0;

    /// <summary>Runs a conditional write, and returns the number of affected rows.</summary>
    public virtual Task<int> CountWrittenAsync(DbCommand write, CancellationToken cancellationToken) =>
        write.ExecuteNonQueryAsync(cancellationToken);

    /// <summary>Like <see cref="CreateCommand"/>, for a text that has only one statement.</summary>
    public virtual DbCommand CreateStatement(DbConnection connection, string sql, IReadOnlyList<object> values) =>
        CreateCommand(connection, sql, values);

    public DbCommand CreateCommand(DbConnection connection, string sql, IReadOnlyList<object> values)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (index, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (ParameterName(index), value);
            Configure(parameter);
            command.Parameters.Add(parameter);
        }

        return command;
    }

    /// <summary>
    /// Runs a statement that creates a table if it is missing. After a race with another connection it is run again,
    /// because that may have created only the schema so far.
    /// </summary>
    public async Task CreateTableAsync(DbCommand create, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await create.ExecuteNonQueryAsync(cancellationToken);
                return;
            }
            catch (DbException exception)
                when (create.Transaction is null && attempt < MaxCreateAttempts &&
                    Classify(exception) == SqlFailure.Conflict)
            {
                // The next attempt finds what the other connection created.
            }
        }
    }

    /// <summary>Reads the error number, which <see cref="DbException"/> does not expose.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The number is also in the exception's data.")]
    protected static int NumberOf(DbException exception, string dataKey) => Convert.ToInt32(
        exception.GetType().GetProperty("Number")?.GetValue(exception) ?? exception.Data[dataKey],
        CultureInfo.InvariantCulture);

    /// <summary>Runs a statement that ends its own session, which the server reports as an error.</summary>
    protected async Task RunFatalAsync(DbConnection connection, string sql, CancellationToken cancellationToken)
    {
        await using var end = CreateCommand(connection, sql, []);
        try
        {
            await end.ExecuteNonQueryAsync(cancellationToken);
        }
        catch (DbException)
        {
            // The session has ended.
        }
    }

    /// <summary>Returns the expression that restores the result of <see cref="EncodeContent"/>.</summary>
    protected virtual string Content(string encoded) => encoded;

    /// <summary>The list of keys makes the server read and lock only these rows.</summary>
    protected string UpdateRecords(string target, int count, Func<string, string>? selectKeys = null)
    {
        var keys = Enumerable.Range(0, count).Select(row => 1 + (3 * row)).ToList();
        var list = string.Join(", ", keys.Select(ParameterName));
        return $"UPDATE {target} SET version = @p0, content = {Content(ByKey(offset: 1))} " +
            $"WHERE record_key IN ({selectKeys?.Invoke(list) ?? list}) AND version = {ByKey(offset: 2)}";

        string ByKey(int offset) => "CASE record_key " +
            $"{string.Concat(keys.Select(key => $"WHEN {ParameterName(key)} THEN {ParameterName(key + offset)} "))}END";
    }

    protected virtual string Quote(string name) => $"\"{name}\"";

    protected virtual void Configure(DbParameter parameter)
    {
    }

    private static string ParameterName(int index) => string.Create(CultureInfo.InvariantCulture, $"@p{index}");
}
