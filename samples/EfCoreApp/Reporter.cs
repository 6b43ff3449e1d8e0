using AspireElection;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;

namespace EfCoreApp;

internal sealed class Reporter(ILeaderElection election, IDbContextFactory<ShopContext> shop, ILogger<Reporter> logger)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The service is started for each term. Its leadership is null if that term has already ended.
        if (election.Leadership?.Term is not { } term)
            return;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        do
        {
            await using var db = await shop.CreateDbContextAsync(stoppingToken);
            var report = db.Reports.Add(new Report { Author = election.Id.NodeId }).Entity;
            // Throws StaleTermException if a newer leader has written.
            await db.SaveChangesFencedAsync(term, stoppingToken);
            logger.LogInformation("Wrote report {Report}", report.Id);
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
