namespace AspireElection.DemoPlumbing;

/// <summary>Prints a line every second that shows this node's role and the paused jobs.</summary>
internal sealed class StatusLine(string election, LineWriter lines, TimeProvider clock, IServiceProvider services)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var candidate = services.GetRequiredKeyedService<Candidate>(election);
        var text = new EventText(candidate.Id.NodeId, Terminal.UseColors);
        using var timer = new PeriodicTimer(Interval, clock);
        IReadOnlyList<string> paused = [];
        var read = Task.FromResult(paused);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // The line shows the result of the previous read, so that a slow store does not delay it.
            if (read.IsCompleted)
            {
                paused = await read;
                read = ReadPausedJobsAsync(candidate, paused, stoppingToken);
            }

            lines.Write(text.Status(clock.GetUtcNow(), candidate.IsLeader, candidate.Standby, paused));
        }
    }

    private static async Task<IReadOnlyList<string>> ReadPausedJobsAsync(
        Candidate candidate, IReadOnlyList<string> lastKnown, CancellationToken stoppingToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        timeout.CancelAfter(ReadTimeout);
        try
        {
            return [.. (await candidate.GetJobsAsync(timeout.Token)).Where(j => j.IsPaused).Select(j => j.Job)];
        }
        catch (Exception)
        {
            // The candidate logs an unavailable store, and the status line must not stop the host.
            return lastKnown;
        }
    }
}
