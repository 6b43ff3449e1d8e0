using AspireElection.AppHost.Servers;
using MySqlConnector;

namespace AspireElection.Tests.Servers;

/// <summary>A real MariaDB or MySQL with an empty database named <c>election</c>.</summary>
public abstract class MySqlProtocolServer : RealServer
{
    private const string Database = "election";

    private protected MySqlProtocolServer(string kind, string executable)
        : base(() => Programs.Require(executable, () => LocalServer.Find(kind, executable, FreePorts.Next()))
            with
        { Database = Database })
    {
    }

    /// <summary>The administrator's connection string for MySqlConnector.</summary>
    public override string ConnectionString =>
        $"Server=127.0.0.1;Port={Port};User ID=root;Password={Password};Database={Database};" +
        "SslMode=None;AllowPublicKeyRetrieval=true";

    /// <summary>Executes a statement and returns the first value of its result.</summary>
    public async Task<object?> QueryAsync(string sql)
    {
        await using var source = new MySqlDataSource(ConnectionString + ";Pooling=false");
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    internal override async Task ProbeAsync(CancellationToken cancellation)
    {
        await using var connection = new MySqlConnection(ConnectionString + ";Pooling=false;Connection Timeout=2");
        await connection.OpenAsync(cancellation);
    }

    private protected override bool IsNotReadyError(Exception exception) => exception is MySqlException;
}
