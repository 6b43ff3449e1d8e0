using System.Globalization;
using System.Text.RegularExpressions;
using AspireElection.FaultNodes;
using AspireElection.FaultNodes.Registers;
using AspireElection.Stores.Sql;
using Microsoft.Data.SqlClient;
using Xunit.Sdk;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>
/// The SQL store in an existing SQL Server database on this machine. The tests do not control the server's process.
/// </summary>
internal sealed partial class SqlServerTestbed() : SqlTestbed(SqlDialect.SqlServer, "bigint IDENTITY")
{
    private const string Variable = "ELECTION_TEST_SQLSERVER";

    private const string DropTables =
        $"DROP TABLE IF EXISTS {SqlLocation.RecordsTable}, {SqlRegister.Table}, {SqlRegister.FenceTable}";

    private readonly string? _connectionString = Environment.GetEnvironmentVariable(Variable);
    private int? _port;

    public override string Store => "sqlserver";

    public override int? Port => _port;

    protected override string RegisterSettings => "Connect Timeout=5;Command Timeout=2";

    public override async ValueTask DisposeAsync()
    {
        if (_port is not null)
            await ExecuteAsync(DropTables);
    }

    protected override Task StartDatabaseAsync()
    {
        if (string.IsNullOrEmpty(_connectionString))
            throw SkipException.ForSkip($"Set {Variable} to the connection string of a SQL Server database.");
        var server = LoopbackServer().Match(new SqlConnectionStringBuilder(_connectionString).DataSource);
        if (!server.Success)
            throw SkipException.ForSkip($"The fault tests need the server in {Variable} to be on localhost.");
        _port = server.Groups["port"] is { Success: true } port
            ? int.Parse(port.Value, CultureInfo.InvariantCulture)
            : 1433;
        return ExecuteAsync(DropTables);
    }

    /// <remarks>Statements are not encrypted, so that a proxy can recognize a write of the lease.</remarks>
    protected override string ConnectionStringFor(int port) => new SqlConnectionStringBuilder(_connectionString)
    {
        DataSource = $"tcp:127.0.0.1,{port}",
        Encrypt = SqlConnectionEncryptOption.Optional,
    }.ConnectionString;

    [GeneratedRegex(@"^(tcp:)?(localhost|127\.0\.0\.1)(, *(?<port>[0-9]{1,5}))?$", RegexOptions.IgnoreCase)]
    private static partial Regex LoopbackServer();
}
