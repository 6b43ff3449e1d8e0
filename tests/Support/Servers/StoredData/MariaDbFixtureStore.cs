using System.Data.Common;
using System.Text.RegularExpressions;
using AspireElection.Tests.Servers;
using MySqlConnector;

namespace AspireElection.Tests.StoredData.Stores;

internal class MariaDbFixtureStore(MariaDbServer server) : SqlFixtureStore
{
    public override string Name => "mariadb";

    protected MariaDbServer Server => server;

    protected override string ListTables => "SHOW TABLES";

    public override DbConnection CreateConnection() => new MySqlConnection(server.ConnectionString);

    protected override async Task<IEnumerable<string>> DefineAsync(string table) =>
        [(string)(await QueryAsync($"SHOW CREATE TABLE {table}"))[0][1]];

    protected override string Quote(string text) =>
        $"'{Regex.Replace(text, @"['""\\]", @"\$0")}'";
}
