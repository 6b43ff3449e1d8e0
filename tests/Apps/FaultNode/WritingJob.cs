using System.Globalization;
using AspireElection.DemoPlumbing;
using AspireElection.FaultNodes.Registers;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace AspireElection.FaultNodes;

/// <summary>
/// A job that writes its fencing token every few milliseconds while its node is the leader. It then keeps writing for
/// one more lease duration, like a former leader that fails to stop. Only the fence can reject those writes.
/// </summary>
internal sealed class WritingJob(Elections elections, IRegister register, LineWriter lines, TimeProvider clock)
    : ILeaderJob
{
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(
        int.TryParse(Environment.GetEnvironmentVariable(Variables.WriteInterval), out var interval) ? interval
        : Environment.GetEnvironmentVariable("TIMING_BOUNDS") == "1" ? 5
        : 20);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromMilliseconds(500);

    private static int s_drainMilliseconds;

    public string Name => "writing";

    public JobSchedule Schedule { get; } = JobSchedule.Every(TimeSpan.FromMilliseconds(1));

    /// <summary>Each fault counts as a crash of this job, so the default delays would grow to minutes.</summary>
    public JobRetry Retry { get; } = new() { InitialDelay = RetryDelay, MaxDelay = RetryDelay };

    public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
    {
        var leadership = context.Leadership;
        // The callback runs on the canceling thread, so the loss of leadership is printed even if the thread pool is
        // starved.
        await using var registration = leadership.Lost.Register(() => PrintEvent("TOLD LOST", leadership));
        Starvation.JobContext = ExecutionContext.Capture();
        PrintEvent("JOB STARTED", leadership);
        try
        {
            await WriteWhileAsync(leadership, () => !stopping.IsCancellationRequested, stopping);
            var drainEndsAt = clock.GetTimestamp() + Ticks(TimeSpan.FromMilliseconds(s_drainMilliseconds));
            await WriteWhileAsync(
                leadership,
                () => !leadership.Lost.IsCancellationRequested && clock.GetTimestamp() < drainEndsAt,
                leadership.Lost);
        }
        finally
        {
            PrintEvent("JOB ENDED", leadership);
        }

        var staleWritesEndAt = clock.GetTimestamp() + Ticks(elections.Candidates[0].LeaseDuration);
        _ = WriteWhileAsync(leadership, () => clock.GetTimestamp() < staleWritesEndAt, CancellationToken.None);
        return JobOutcome.Done;
    }

    /// <summary>Maps the endpoint that sets how long the job keeps writing after it is asked to stop.</summary>
    public static void MapDrain(WebApplication app) => app.MapPost("/drain", (int ms) =>
    {
        Interlocked.Exchange(ref s_drainMilliseconds, ms);
        return Results.Accepted();
    });

    private async Task WriteWhileAsync(Leadership leadership, Func<bool> shouldContinue, CancellationToken stopping)
    {
        while (shouldContinue())
        {
            var delay = WriteInterval;
            try
            {
                await register.WriteAsync(leadership.Term, stopping).WaitAsync(WriteTimeout, CancellationToken.None);
            }
            catch (StaleTermException)
            {
                return;
            }
            catch (Exception)
            {
                // The fenced resource is unavailable or the write was canceled. The test checks only the accepted
                // writes.
                delay = RetryDelay;
            }

            await Task.Delay(delay, clock, CancellationToken.None);
        }
    }

    private long Ticks(TimeSpan duration) => (long)(duration.TotalSeconds * clock.TimestampFrequency);

    private void PrintEvent(string eventName, Leadership leadership) => lines.Write(string.Create(
        CultureInfo.InvariantCulture,
        $"{clock.GetUtcNow().UtcDateTime:yyyy-MM-ddTHH:mm:ss.ffffffZ} 🔧 [{leadership.Term.Candidate.NodeId}] " +
        $"{eventName} term={leadership.Token}"));
}
