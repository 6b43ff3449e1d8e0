using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace AspireElection.Tests.StoredData.Stores;

internal sealed class SqliteFixtureStore : SqlFixtureStore, IDisposable
{
    private readonly LockFolder _folder = new();

    public override string Name => "sqlite";

    protected override string ListTables => "SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY name";

    public void Dispose() => _folder.Dispose();

    /// <summary>On Windows, a pooled connection would keep the folder from being deleted.</summary>
    public override DbConnection CreateConnection() =>
        new SqliteConnection($"Data Source={Path.Combine(_folder.Path, "shop.db")};Pooling=false");

    protected override async Task<IEnumerable<string>> DefineAsync(string table) =>
        (await QueryAsync($"SELECT sql FROM sqlite_master WHERE tbl_name = '{table}' AND sql IS NOT NULL"))
            .Select(row => (string)row[0]);
}
