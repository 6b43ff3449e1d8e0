using System.Data.Common;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using AspireElection.FaultNodes;
using AspireElection.FaultNodes.Registers;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// A testbed for the SQL store. Leaders write their fencing tokens to a table, the register, in fenced transactions.
/// </summary>
/// <param name="dialect">The kind of database.</param>
/// <param name="identity">The type of a column that numbers the rows in the order of their insertion.</param>
internal abstract class SqlTestbed(SqlDialect dialect, string identity) : Testbed, IRecordTestbed
{
    /// <summary>It is replaced with the table, so that a read of the old table cannot advance it afterwards.</summary>
    private volatile StrongBox<long> _lastReadNumber = new();

    public override string WorkerStore => "memory";

    /// <summary>Connection string settings of the register's clients, which must not wait long or pile up.</summary>
    protected abstract string RegisterSettings { get; }

    protected SqlLocation Database => new(dialect, ConnectionStringFor(Port ?? 0));

    private SqlLocation Register => new(dialect, $"{Database.ConnectionString};{RegisterSettings}");

    public sealed override async Task StartAsync()
    {
        await StartDatabaseAsync();
        await CreateRegisterAsync();
    }

    public override IEnumerable<string> Variables(int port) =>
    [
        $"{FaultNodes.Variables.SqlStore}={new SqlLocation(dialect, ConnectionStringFor(port)).Format()}",
        $"{FaultNodes.Variables.Register}=sql:{Register.Format()}",
    ];

    /// <remarks>The register and its fence remain, so the tokens after the wipe must pass the earlier ones.</remarks>
    public virtual Task WipeAsync() => ExecuteAsync($"DROP TABLE {SqlLocation.RecordsTable}");

    public async Task RestartEmptyAsync()
    {
        await Server!.RestartAsync(keepData: false);
        await CreateRegisterAsync();
    }

    public override async Task<IReadOnlyList<long>> ReadRegisterAsync()
    {
        // SQLite's driver is synchronous, and would block the caller while it waits for a lock.
        await Task.Yield();
        var last = _lastReadNumber;
        await using var connection = Register.CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = $"SELECT number, token FROM {SqlRegister.Table} WHERE number > {last.Value} ORDER BY 1";
        var (number, tokens) = (last.Value, new List<long>());
        await using (var reader = await command.ExecuteReaderAsync())
        {
            while (await reader.ReadAsync())
            {
                number = reader.GetInt64(0);
                tokens.Add(reader.GetInt64(1));
            }
        }

        last.Value = number;
        return tokens;
    }

    /// <remarks>MySqlConnector does not wrap a socket error that occurs while it sends a query.</remarks>
    public override bool IsUnavailable(Exception exception) =>
        exception is DbException or TimeoutException or SocketException or IOException;

    public override Task<IElectionStore> OpenStoreAsync() => Task.FromResult<IElectionStore>(
        SqlStore.Create(Database.CreateConnection, new() { Table = SqlLocation.RecordsTable }));

    protected abstract Task StartDatabaseAsync();

    /// <summary>Returns the connection string of a client that reaches the server on the given port.</summary>
    protected abstract string ConnectionStringFor(int port);

    /// <summary>Executes a statement on a new connection, because a pooled one may predate a server restart.</summary>
    protected virtual Task ExecuteAsync(string sql) => ExecuteAsync(Database.ConnectionString, sql);

    protected async Task ExecuteAsync(string connectionString, string sql)
    {
        await using var connection = new SqlLocation(dialect, $"{connectionString};Pooling=false").CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync();
    }

    private Task CreateRegisterAsync()
    {
        _lastReadNumber = new();
        return ExecuteAsync($"CREATE TABLE {SqlRegister.Table} (number {identity} PRIMARY KEY, token bigint NOT NULL)");
    }
}
