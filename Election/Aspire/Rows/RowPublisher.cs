using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace AspireElection.Resources;

/// <summary>Keeps the rows of every election up to date.</summary>
internal sealed class RowPublisher(
    DistributedApplicationModel model,
    ResourceNotificationService notifications,
    ResourceLoggerService consoles,
    ILogger<RowPublisher> logger) : EarlyService
{
    private const int MaxQueuedReports = 1024;

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var names = new RowNames(model.Resources);
        return Task.WhenAll(ProjectElections.Of(model.Resources).Select(PublishAsync));

        async Task PublishAsync(ElectionState election)
        {
            var rows = new ElectionRows(election, names, notifications, consoles, logger, TimeProvider.System);
            var reports = Channel.CreateBounded<ReplicaReport?>(MaxQueuedReports);
            election.Changed += report => reports.Writer.TryWrite(report);
            await using var whenStopped = stoppingToken.Register(() => reports.Writer.Complete());
            await rows.UpdateAsync(null);
            await foreach (var report in reports.Reader.ReadAllAsync(CancellationToken.None))
                await rows.UpdateAsync(report);
        }
    }
}
