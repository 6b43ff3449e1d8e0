using System.Data.Common;
using AspireElection.Jobs;
using AspireElection.Workers.Products;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Migrations;

public sealed class SqliteSchemaTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly DbDataSource _database;

    public SqliteSchemaTests() =>
        _database = SqliteFactory.Instance.CreateDataSource($"Data Source={_file};Pooling=false");

    [Fact]
    public async Task An_added_file_runs_once()
    {
        var added = new SqlMigration("0005.sql", "UPDATE products SET price_cents = price_cents + 1;");
        await MigrateAsync(added);
        await MigrateAsync(added);

        await using var price = _database.CreateCommand("SELECT price_cents FROM products WHERE name = 'Padlock'");
        Assert.Equal(901L, await price.ExecuteScalarAsync(CancellationToken.None));
    }

    [Theory]
    [InlineData("0005.sql", "needs PostgreSQL")]
    [InlineData("0001_products.sql", "differs from the version")]
    public async Task A_file_that_cannot_be_applied_fails_every_run_with_the_reason(string file, string reason)
    {
        for (var run = 0; run < 2; run++)
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
                MigrateAsync(new SqlMigration(file, "CREATE EXTENSION citext;")));
            Assert.StartsWith($"{file} {reason}", error.Message, StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        _database.Dispose();
        File.Delete(_file);
    }

    private Task MigrateAsync(SqlMigration added) =>
        new SqliteSchema(_database, NullLogger<SqliteSchema>.Instance).MigrateAsync(
            [.. SqlMigration.InAssembly(typeof(SqliteSchema).Assembly, "Migrations/"), added], CancellationToken.None);
}
