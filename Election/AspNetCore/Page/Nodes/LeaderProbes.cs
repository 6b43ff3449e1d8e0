using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Probes the leaders twice per second while the page has viewers. The store reveals a dead leader only when its lease
/// expires, and never the time of its death.
/// </summary>
internal sealed class LeaderProbes(PageSettings settings, Watches watches, NodeClient nodes, TimeProvider clock) : BackgroundService
{
    private const int Most = 64;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The nodes of an application that embeds the page do not serve the worker endpoints.
        if (settings.OwnNode is not null)
            return;
        try
        {
            while (true)
            {
                await watches.Viewers.UntilLookedAtAsync(stoppingToken);
                var places = watches.Snapshots.Where(p => NodeClient.Place(p.Leader?.Address, settings) is not null).Take(Most)
                    .GroupBy(p => NodeClient.Place(p.Leader!.Address, settings)!);
                await Task.WhenAll(places.Select(p => AskAsync(p.Key, [.. p], stoppingToken)).Append(Task.Delay(Period, clock, stoppingToken)));
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping. This is not an error.
        }
    }

    private async Task AskAsync(Uri place, ElectionPicture[] led, CancellationToken stoppingToken)
    {
        var sentAt = clock.GetUtcNow();
        var answer = await nodes.CallAsync(place, stoppingToken);
        foreach (var snapshot in led)
            watches.Called(snapshot.Election, snapshot.Leader!.Term, sentAt, answer);
    }
}
