using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Probes the leaders twice per second while the election page has viewers. The store reveals a dead leader only when
/// its lease expires, and never the time of its death.
/// </summary>
internal sealed class LeaderProbes(
    PageSettings settings, ElectionMonitors monitors, NodeClient nodes, TimeProvider clock) : BackgroundService
{
    private const int MaxLeaders = 64;
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The nodes of an application that embeds the election page do not serve the worker endpoints that a probe
        // calls.
        if (settings.IsEmbedded)
            return;
        try
        {
            while (true)
            {
                await monitors.Viewers.WaitForViewerAsync(stoppingToken);
                var leadersByUrl = monitors.Snapshots.Where(p =>
                    NodeClient.QueryUrl(p.Leader?.Address, settings) is not null)
                    .Take(MaxLeaders)
                    .GroupBy(p => NodeClient.QueryUrl(p.Leader!.Address, settings)!);
                await Task.WhenAll(
                    leadersByUrl.Select(p => ProbeAsync(p.Key, [.. p], stoppingToken))
                        .Append(Task.Delay(ProbeInterval, clock, stoppingToken)));
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping. This is not an error.
        }
    }

    private async Task ProbeAsync(Uri baseUrl, MonitorSnapshot[] elections, CancellationToken stoppingToken)
    {
        var sentAt = clock.GetUtcNow();
        var result = await nodes.ProbeAsync(baseUrl, stoppingToken);
        foreach (var snapshot in elections)
            monitors.RecordProbe(snapshot.Election, snapshot.Leader!.Term, sentAt, result);
    }
}
