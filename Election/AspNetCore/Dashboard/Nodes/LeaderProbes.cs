using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Probes the leaders twice per second while a page with failover tests has viewers. The store reveals a dead leader
/// only when its lease expires, and never the time of its death.
/// </summary>
internal sealed class LeaderProbes(
    PageSettings settings, ElectionMonitors monitors, NodeClient nodes, TimeProvider clock) : BackgroundService
{
    private const int MaxLeaders = 64;
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!settings.HasFailoverTests)
            return;

        try
        {
            while (true)
            {
                await monitors.Viewers.WaitForViewerAsync(stoppingToken);
                var probes = monitors.Snapshots.Where(snapshot => settings.TokenOf(snapshot.Election) is not null)
                    .Take(MaxLeaders)
                    .Select(snapshot => ProbeAsync(snapshot, stoppingToken));
                await Task.WhenAll(probes.Append(Task.Delay(ProbeInterval, clock, stoppingToken)));
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping. This is not an error.
        }
    }

    private async Task ProbeAsync(MonitorSnapshot snapshot, CancellationToken stoppingToken)
    {
        if (snapshot.Leader is not { } leader || NodeClient.FindBaseUrl(leader.Address) is not { } baseUrl)
            return;

        var sentAt = clock.GetUtcNow();
        var (result, _) = await nodes.ProbeAsync(baseUrl, snapshot.Election, stoppingToken);
        monitors.RecordProbe(snapshot.Election, leader.Term, sentAt, result);
    }
}
