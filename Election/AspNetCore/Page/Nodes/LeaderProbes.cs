using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Nodes;

/// <summary>
/// Asks leaders whether they are there, twice a second while somebody looks. The store tells of a leader that died only when its lease has run
/// out, and never when it died.
/// </summary>
internal sealed class LeaderProbes(PageSettings settings, Watches watches, NodeClient nodes, TimeProvider clock) : BackgroundService
{
    private const int Most = 64;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Nodes of an application of its own have no address at which they would answer.
        if (settings.OwnNode is not null)
            return;
        try
        {
            while (true)
            {
                await watches.Viewers.UntilLookedAtAsync(stoppingToken);
                var places = watches.Pictures.Where(p => NodeClient.Place(p.Leader?.Address, settings) is not null).Take(Most)
                    .GroupBy(p => NodeClient.Place(p.Leader!.Address, settings)!);
                await Task.WhenAll(places.Select(p => AskAsync(p.Key, [.. p], stoppingToken)).Append(Task.Delay(Period, clock, stoppingToken)));
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host stops: no failure.
        }
    }

    private async Task AskAsync(Uri place, ElectionPicture[] led, CancellationToken stoppingToken)
    {
        var sentAt = clock.GetUtcNow();
        var answer = await nodes.CallAsync(place, stoppingToken);
        foreach (var picture in led)
            watches.Called(picture.Election, picture.Leader!.Term, sentAt, answer);
    }
}
