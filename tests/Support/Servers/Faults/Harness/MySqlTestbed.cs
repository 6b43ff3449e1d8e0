using AspireElection.Stores.Sql;
using AspireElection.Tests.Servers;
using MySqlConnector;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>The SQL store on a dedicated MariaDB or MySQL server.</summary>
internal sealed class MySqlTestbed(string store, MySqlProtocolServer server)
    : SqlTestbed(SqlDialect.MySql, "bigint AUTO_INCREMENT")
{
    public override string Store => store;

    public override RealServer Server => server;

    /// <remarks>
    /// At the timeout, the driver closes the socket. Its default is to cancel on a timer thread, where an exception
    /// ends the process.
    /// </remarks>
    protected override string RegisterSettings =>
        "Maximum Pool Size=2;Connection Timeout=1;Default Command Timeout=2;Cancellation Timeout=-1";

    public override ValueTask DisposeAsync() => server.DisposeAsync();

    protected override Task StartDatabaseAsync() => server.StartAsync();

    protected override string ConnectionStringFor(int port) =>
        new MySqlConnectionStringBuilder(server.ConnectionString) { Port = (uint)port }.ConnectionString;
}
