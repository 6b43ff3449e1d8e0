using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace AspireElection.Resources;

/// <summary>Keeps the rows of every election up to date.</summary>
internal sealed class RowPublisher(
    DistributedApplicationModel model,
    ResourceNotificationService notifications,
    ResourceLoggerService consoles,
    IConfiguration configuration,
    ILogger<RowPublisher> logger) : EarlyService
{
    private const int MaxQueuedReports = 1024;

    /// <summary>The AppHost's setting for an election page that no replica serves, such as the demo's.</summary>
    private const string PageSetting = "ELECTION_PAGE_LINK";

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var names = new RowNames(model.Resources);
        var page = Uri.TryCreate(configuration[PageSetting], UriKind.Absolute, out var url) ? url : null;
        var dashboard = AspireDashboard.Find(model.Resources);
        var links = new RowLinks(page, () => AspireDashboard.FindUrl(dashboard));
        return Task.WhenAll(ProjectElections.Of(model.Resources).Select(PublishAsync));

        async Task PublishAsync(ElectionState election)
        {
            var rows = new ElectionRows(
                election, names, notifications, consoles, logger, TimeProvider.System, links, AddToModel);
            var reports = Channel.CreateBounded<ReplicaReport?>(MaxQueuedReports);
            election.Changed += report => reports.Writer.TryWrite(report);
            await using var whenStopped = stoppingToken.Register(() => reports.Writer.Complete());
            await rows.UpdateAsync(null);
            await foreach (var report in reports.Reader.ReadAllAsync(CancellationToken.None))
                await rows.UpdateAsync(report);
        }

        // A test has no dashboard, and may wait until every resource of the model is running, which a row is not.
        void AddToModel(Row row)
        {
            if (dashboard is not null)
                (model.Resources as ResourcesWithRows)?.AddRow(row);
        }
    }
}
