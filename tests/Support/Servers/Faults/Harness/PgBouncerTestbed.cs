using AspireElection.Stores.Sql;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// The SQL store on a dedicated PostgreSQL server behind PgBouncer in transaction mode. Connection faults occur between
/// the nodes and the pooler, and server faults behind it.
/// </summary>
internal sealed class PgBouncerTestbed() : SqlTestbed(SqlDialect.PostgreSql, "bigint GENERATED ALWAYS AS IDENTITY")
{
    private readonly PostgresServer _server = new();
    private PgBouncer? _pooler;

    public override string Store => "pgbouncer";

    public override RealServer Server => _server;

    public override int? Port => _pooler!.Port;

    protected override string RegisterSettings => "Maximum Pool Size=2;Timeout=1;Command Timeout=2";

    public override async ValueTask DisposeAsync()
    {
        if (_pooler is not null)
            await _pooler.DisposeAsync();
        await _server.DisposeAsync();
    }

    protected override async Task StartDatabaseAsync()
    {
        await _server.StartAsync();
        _pooler = await PgBouncer.StartAsync(_server, "transaction", roundRobin: true);
    }

    protected override string ConnectionStringFor(int port) =>
        new NpgsqlConnectionStringBuilder(_pooler!.ConnectionString) { Port = port }.ConnectionString;

    /// <summary>Bypasses the pooler, which refuses clients for a moment after the server has restarted.</summary>
    protected override Task ExecuteAsync(string sql) => ExecuteAsync(_server.ConnectionString, sql);
}
