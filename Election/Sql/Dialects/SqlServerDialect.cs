using System.Data.Common;

namespace AspireElection.Stores.Sql;

/// <summary>SQL Server and Azure SQL Database.</summary>
internal sealed class SqlServerDialect : Dialect
{
    private const string Binary = "COLLATE Latin1_General_100_BIN2 NOT NULL";

    /// <summary>
    /// A server can be configured to hide row counts. In a parameterized command, this lasts only for that command.
    /// </summary>
    private const string CountRows = "SET NOCOUNT OFF; ";

    /// <summary>A pooled connection keeps the isolation level of its last transaction.</summary>
    private const string ReadCommitted = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; ";

    private const string DefaultSchema = "dbo";
    private const int MaxShortString = 4000;

    public override SqlDialect Kind => SqlDialect.SqlServer;

    /// <summary>The value 2 in <c>@@OPTIONS</c> is <c>IMPLICIT_TRANSACTIONS</c>.</summary>
    public override string SelectTime =>
        "SELECT CASE WHEN @@OPTIONS & 2 = 0 THEN DATEDIFF_BIG(millisecond, '19700101', SYSUTCDATETIME()) END";

    protected override string ConnectionType => "SqlConnection";

    /// <summary>
    /// An unqualified name resolves to each user's default schema, so two logins could elect in separate tables.
    /// </summary>
    public override TableName Name(string? schema, string table) =>
        base.Name(string.IsNullOrEmpty(schema) ? DefaultSchema : schema, table);

    public override string SelectRecords(TableName table, int keys) => ReadCommitted + base.SelectRecords(table, keys);

    public override string CreateRecordsTable(TableName table) => CreateTable(
        table,
        $"record_key nvarchar(200) {Binary} PRIMARY KEY, version nvarchar(64) {Binary}, " +
        "content nvarchar(max) NOT NULL");

    /// <summary>The range lock makes a concurrent insert wait, instead of failing with a duplicate key.</summary>
    public override string InsertRecord(TableName table) =>
        $"{ReadCommitted}{CountRows}INSERT INTO {table} (record_key, version, content) SELECT @p0, @p1, @p2 " +
        $"WHERE NOT EXISTS (SELECT 1 FROM {table} WITH (UPDLOCK, HOLDLOCK) WHERE record_key = @p0)";

    public override string UpdateRecord(TableName table) => ReadCommitted + CountRows + base.UpdateRecord(table);

    public override string CountTables(TableName table) =>
        $"SELECT CASE WHEN OBJECT_ID(N'{table}', N'U') IS NULL THEN 0 ELSE 1 END";

    public override string CreateFenceTable(TableName table) => CreateTable(
        table,
        $"election nvarchar(200) {Binary} PRIMARY KEY, token bigint NOT NULL, node_id nvarchar(500) {Binary}, " +
        $"incarnation nvarchar(500) {Binary}");

    public override string InsertFence(TableName table) =>
        $"INSERT INTO {table} (election, token, node_id, incarnation) SELECT @p0, 0, N'', N'' " +
        $"WHERE NOT EXISTS (SELECT 1 FROM {table} WITH (UPDLOCK, HOLDLOCK) WHERE election = @p0)";

    public override string AdvanceFence(TableName table) => CountRows + base.AdvanceFence(table);

    /// <summary>
    /// The driver would retry errors such as a missing database after 10 s, so only a timeout would ever be reported.
    /// </summary>
    public override Task OpenAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        // A wrapper may not allow its connection string to be changed.
        if (connection.GetType().Name == ConnectionType)
            ChangeSetting(connection, "ConnectRetryCount", 0);
        return connection.OpenAsync(cancellationToken);
    }

    public override SqlFailure Classify(DbException exception) => NumberOf(exception, "HelpLink.EvtID") switch
    {
        1205 or 2601 or 2627 or 2714 or 3960 => SqlFailure.Conflict,
        208 => SqlFailure.MissingTable,
        4060 => SqlFailure.MissingDatabase,
        18456 => SqlFailure.LoginFailed,
        229 or 230 or 262 or 2760 or 15247 => SqlFailure.PermissionDenied,
        976 or 978 or 3906 => SqlFailure.ReadOnly,
        1222 => SqlFailure.Locked,
        _ => SqlFailure.Other,
    };

    protected override string Quote(string name) => $"[{name}]";

    /// <summary>Without a fixed size, the server caches a plan for each combination of lengths.</summary>
    protected override void Configure(DbParameter parameter)
    {
        if (parameter.Value is string text)
            parameter.Size = text.Length <= MaxShortString ? MaxShortString : -1;
    }

    /// <summary><c>CREATE SCHEMA</c> must be alone in its batch, and the table is compiled after it.</summary>
    private static string CreateTable(TableName table, string columns) => table.Schema == DefaultSchema
        ? $"IF OBJECT_ID(N'{table}', N'U') IS NULL CREATE TABLE {table} ({columns})"
        : $"IF SCHEMA_ID(N'{table.Schema}') IS NULL EXEC(N'CREATE SCHEMA [{table.Schema}]'); " +
            $"IF OBJECT_ID(N'{table}', N'U') IS NULL EXEC(N'CREATE TABLE {table} ({columns})')";
}
