using Microsoft.Extensions.Hosting;
using Npgsql;

namespace AspireElection.NetworkNode;

/// <summary>Work that is always in a query, so that canceling it blocks while the server is unreachable.</summary>
internal sealed class Queries(NpgsqlDataSource database, PartitionContext partition) : BackgroundService
{
    public static async Task RepeatAsync(NpgsqlDataSource database, CancellationToken stopping)
    {
        await using var query = database.CreateCommand("SELECT pg_sleep(3600)");
        query.CommandTimeout = 0;
        while (true)
            await query.ExecuteNonQueryAsync(stopping);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        Activity.ReportAsync($"partition-{partition.Index}", stoppingToken), RepeatAsync(database, stoppingToken));
}
