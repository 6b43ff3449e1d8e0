using System.Globalization;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// A demo with three worker processes that share a folder. It stops the leader, and another worker takes over.
/// </summary>
internal static class FileDemo
{
    private const int WorkerCount = 3;

    private static readonly TimeSpan StepDelay = TimeSpan.FromSeconds(3.2);

    // These timeouts only end a demo that hangs. On a busy machine, three workers can take a minute to start.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromMinutes(1);

    public static async Task<int> RunAsync(DemoScreen screen, CancellationToken stopping)
    {
        var folder = Directory.CreateTempSubdirectory("election-demo-");
        var workers = new List<DemoWorker>();
        var succeeded = false;
        try
        {
            screen.Narrate($"Three workers elect a leader through files in {folder.FullName}.");
            for (var number = 1; number <= WorkerCount; number++)
                workers.Add(DemoWorker.Start(number, folder.FullName, screen));
            await Task.WhenAll(workers.Select(w => w.LeaderKnown)).WaitAsync(WaitTimeout, stopping);
            // Other workers may report the new leader before that leader prints its own BECAME LEADER line.
            var leader = await (await Task.WhenAny(workers.Select(WhenLeaderAsync)).WaitAsync(WaitTimeout, stopping));
            await Task.Delay(StepDelay, stopping);

            screen.Narrate($"Stopping the leader {leader.Id}: {DemoWorker.StopSignal} to process {leader.ProcessId}.");
            var stopped = DateTimeOffset.UtcNow;
            leader.Stop();
            var next = await (await Task.WhenAny(workers.Where(w => w != leader).Select(WhenLeaderAsync))
                .WaitAsync(WaitTimeout, stopping));
            var (electedAt, resignedAt) =
                (await next.BecameLeader, await leader.LostLeadership.WaitAsync(WaitTimeout, stopping));
            screen.Narrate(
                $"{next.Id} took over {Milliseconds(electedAt - stopped)} after the signal, " +
                $"{Milliseconds(electedAt - resignedAt)} after {leader.Id} resigned.");
            await Task.Delay(StepDelay, stopping);
            succeeded = true;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            succeeded = true;
        }
        catch (TimeoutException)
        {
            screen.Narrate($"No worker took over within {WaitTimeout.TotalSeconds:0} s.");
        }
        finally
        {
            screen.Narrate("Stopping all workers.");
            // A worker that was interrupted together with the demo, before it registered its signal handlers, exits
            // with the signal's code. That is not a failure.
            succeeded &= await StopAllAsync(workers, screen) || stopping.IsCancellationRequested;
            succeeded &= TryDelete(folder, screen);
        }

        screen.Narrate(
            succeeded
                ? "All workers exited cleanly, and their folder was deleted."
                : "The demo failed; see the output above.");
        return succeeded ? 0 : ExitCodes.Failed;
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
            screen.Narrate($"The folder '{folder.FullName}' could not be deleted: {failure.Message}");
            return false;
        }
    }

    private static async Task<DemoWorker> WhenLeaderAsync(DemoWorker worker)
    {
        await worker.BecameLeader;
        return worker;
    }

    /// <summary>
    /// Stops all workers, the leader last, so that none is elected just before it stops. Returns true if all exited
    /// with code 0.
    /// </summary>
    private static async Task<bool> StopAllAsync(List<DemoWorker> workers, DemoScreen screen)
    {
        using var timeout = new CancellationTokenSource(ExitTimeout);
        var allSucceeded = true;
        foreach (var worker in workers.OrderBy(w => w.BecameLeader.IsCompleted && !w.LostLeadership.IsCompleted))
        {
            try
            {
                worker.Stop();
                var code = await worker.WaitForExitAsync(timeout.Token);
                allSucceeded &= code == 0;
                if (code != 0)
                    screen.Narrate($"{worker.Id} exited with code {code}.");
            }
            catch (OperationCanceledException)
            {
                allSucceeded = false;
                screen.Narrate($"{worker.Id} did not exit within {ExitTimeout.TotalSeconds:0} s; killing it.");
            }
            finally
            {
                worker.Dispose();
            }
        }

        return allSucceeded;
    }

    private static string Milliseconds(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds:0.0} ms");
}
