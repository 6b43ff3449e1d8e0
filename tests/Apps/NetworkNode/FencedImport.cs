using System.Data.Common;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Npgsql;

namespace AspireElection.NetworkNode;

/// <summary>Inserts an order in a fenced transaction, optionally after a transfer that never ends.</summary>
internal sealed class FencedImport(NpgsqlDataSource database, string? fence, string? transfer)
{
    public Task RunAsync(Term term, CancellationToken stopping) => fence switch
    {
        "postgres" => RunOnPostgresAsync(term, stopping),
        "sql" => RunOnSqlAsync(term, stopping),
        _ => RunOnContextAsync(term, stopping),
    };

    private async Task RunOnPostgresAsync(Term term, CancellationToken stopping)
    {
        var idleTimeout = TimeSpan.FromSeconds(10);
        await using var fenced = await PostgresFencedTransaction.BeginAsync(database, term, idleTimeout, stopping);
        await ImportAsync(fenced.Connection, stopping);
        await fenced.CommitAsync(stopping);
    }

    private async Task RunOnSqlAsync(Term term, CancellationToken stopping)
    {
        await using var fenced = await SqlFencedTransaction.BeginAsync(database, term, stopping);
        await ImportAsync(fenced.Connection, stopping);
        await fenced.CommitAsync(stopping);
    }

    private async Task RunOnContextAsync(Term term, CancellationToken stopping)
    {
        await using var shop = new ShopContext(new DbContextOptionsBuilder<ShopContext>().UseNpgsql(database).Options);
        await using var fenced = await shop.Database.BeginFencedTransactionAsync(term, stopping);
        await ImportAsync(shop.Database.GetDbConnection(), stopping);
        await fenced.CommitAsync(stopping);
    }

    private async Task ImportAsync(DbConnection connection, CancellationToken stopping)
    {
        await using var command = connection.CreateCommand();
        command.CommandText = "INSERT INTO orders VALUES (1)";
        await command.ExecuteNonQueryAsync(stopping);
        if (transfer is null)
            return;

        command.CommandText = "SELECT repeat('x', 1000) FROM generate_series(1, 100000)";
        await using IAsyncDisposable rows = transfer == "copy"
            ? await ((NpgsqlConnection)connection).BeginTextImportAsync("COPY orders FROM STDIN", stopping)
            : await command.ExecuteReaderAsync(stopping);
        Console.WriteLine("transferring");
        await Task.Delay(Timeout.Infinite, stopping);
    }
}
