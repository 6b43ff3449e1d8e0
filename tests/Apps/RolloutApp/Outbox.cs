using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.RolloutApp;

/// <summary>Inserts a row periodically, so that the table shows which instance of the service ran when.</summary>
internal sealed class Outbox(IConfiguration settings) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var database = NpgsqlDataSource.Create(settings.GetConnectionString("shop")!);
        await using var insert = database.CreateCommand("INSERT INTO work (node, instance) VALUES ($1, $2)");
        insert.Parameters.AddWithValue(settings["Node"]!);
        insert.Parameters.AddWithValue(Guid.NewGuid());
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        do
            await insert.ExecuteNonQueryAsync(CancellationToken.None);
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
