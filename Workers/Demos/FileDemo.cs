using System.Globalization;

namespace AspireElection.Workers.Demos;

/// <summary>
/// A demo with three worker processes that share a folder. It stops the leader, and another worker takes over.
/// </summary>
internal static class FileDemo
{
    private const int Workers = 3;

    private static readonly TimeSpan Scene = TimeSpan.FromSeconds(3.2);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    // This is longer than a worker needs to resign, deregister and exit.
    private static readonly TimeSpan LongestEnd = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(DemoScreen screen, CancellationToken stopping)
    {
        var folder = Directory.CreateTempSubdirectory("election-demo-");
        var workers = new List<DemoWorker>();
        var done = false;
        try
        {
            screen.Say($"Three workers elect a leader through files in {folder.FullName}.");
            for (var number = 1; number <= Workers; number++)
                workers.Add(DemoWorker.Start(number, folder.FullName, screen));
            await Task.WhenAll(workers.Select(w => w.Knows)).WaitAsync(Limit, stopping);
            // Other workers may report the new leader before it prints its own event line.
            var leader = await (await Task.WhenAny(workers.Select(NextAsync)).WaitAsync(Limit, stopping));
            await Task.Delay(Scene, stopping);

            screen.Say($"Stopping the leader {leader.Id}: {DemoWorker.StopSignal} to process {leader.ProcessId}.");
            var stopped = DateTimeOffset.UtcNow;
            leader.Stop();
            var next = await (await Task.WhenAny(workers.Where(w => w != leader).Select(NextAsync)).WaitAsync(Limit, stopping));
            var (led, lost) = (await next.Led, await leader.Lost.WaitAsync(Limit, stopping));
            screen.Say($"{next.Id} took over {Milliseconds(led - stopped)} after the signal, {Milliseconds(led - lost)} after {leader.Id} resigned.");
            await Task.Delay(Scene, stopping);
            done = true;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            done = true;
        }
        catch (TimeoutException)
        {
            screen.Say($"No worker took over within {Limit.TotalSeconds:0} s.");
        }
        finally
        {
            screen.Say("Stopping all workers.");
            // A worker that was interrupted together with the demo, before it registered its signal handlers, exits
            // with the signal's code. That is not a failure.
            done &= await EndAsync(workers, screen) || stopping.IsCancellationRequested;
            done &= TryDelete(folder, screen);
        }

        screen.Say(done ? "All workers exited cleanly, and their folder was deleted." : "The demo failed; see the output above.");
        return done ? 0 : OrderlyExit.NotStarted;
    }

    private static bool TryDelete(DirectoryInfo folder, DemoScreen screen)
    {
        try
        {
            folder.Delete(recursive: true);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // On Windows, a virus scanner can keep a file open.
            screen.Say($"The folder '{folder.FullName}' could not be deleted: {failure.Message}");
            return false;
        }
    }

    private static async Task<DemoWorker> NextAsync(DemoWorker worker)
    {
        await worker.Led;
        return worker;
    }

    /// <summary>
    /// Stops all workers, the leader last, so that none is elected just before it stops. Returns true if all exited
    /// with code 0.
    /// </summary>
    private static async Task<bool> EndAsync(List<DemoWorker> workers, DemoScreen screen)
    {
        using var limit = new CancellationTokenSource(LongestEnd);
        var inOrder = true;
        foreach (var worker in workers.OrderBy(w => w.Led.IsCompleted && !w.Lost.IsCompleted))
        {
            try
            {
                worker.Stop();
                var code = await worker.EndAsync(limit.Token);
                inOrder &= code == 0;
                if (code != 0)
                    screen.Say($"{worker.Id} exited with code {code}.");
            }
            catch (OperationCanceledException)
            {
                inOrder = false;
                screen.Say($"{worker.Id} did not exit within {LongestEnd.TotalSeconds:0} s; killing it.");
            }
            finally
            {
                worker.Dispose();
            }
        }

        return inOrder;
    }

    private static string Milliseconds(TimeSpan duration) => string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds:0.0} ms");
}
