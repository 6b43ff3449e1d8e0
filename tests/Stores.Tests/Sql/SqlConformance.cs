using AspireElection.Conformance;
using AspireElection.Stores.Records;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Sql;

public abstract class SqlConformance(SqlDatabase database) : RecordStoreConformance
{
    private readonly string _table = SqlDatabase.NewName();

    protected override Func<Task>? Wipe => () => database.QueryAsync($"DROP TABLE {_table}");

    protected override Task<IRecordStore> CreateRecordStoreAsync()
    {
        // Reading the connection string skips the test if the server is missing.
        _ = database.ConnectionString;
        return Task.FromResult<IRecordStore>(
            new SqlRecordStore(SqlTarget.Inspect(() => database.CreateConnection(), null), new() { Table = _table }));
    }
}

[Collection<SqlOnMariaDb>, Suite(TestSuite.Conformance)]
public sealed class MariaDbConformance(MariaDbDatabase database) : SqlConformance(database)
{
    protected override Task CrashServerAsync() => database.Server.CrashAsync();
}

[Collection<SqlOnMySql>, Suite(TestSuite.Conformance)]
public sealed class MySqlConformance(MySqlDatabase database) : SqlConformance(database);

[Collection<SqlOnPostgres>, Suite(TestSuite.Conformance)]
public sealed class PooledPostgresConformance(PooledPostgresDatabase database) : SqlConformance(database);

[Collection<SqlOnSqlite>, Suite(TestSuite.Conformance)]
public sealed class SqliteConformance(SqliteDatabase database) : SqlConformance(database);

[Collection<SqlOnSqlServer>, Suite(TestSuite.SqlServer)]
public sealed class SqlServerConformance(SqlServerDatabase database) : SqlConformance(database);
