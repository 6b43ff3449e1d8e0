using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace AspireElection.FaultNodes;

/// <summary>Blocks every thread pool thread for a given time, as badly written application code would.</summary>
internal static class Starvation
{
    private const int BlockingWorkItems = 200;

    /// <summary>The execution context of the latest job run, in which blocking work counts as that job's.</summary>
    public static ExecutionContext? JobContext { get; set; }

    /// <summary>Maps <c>/starve</c>, which blocks as other code would, and <c>/busy</c>, as the job would.</summary>
    public static void Map(WebApplication app)
    {
        app.MapPost("/starve", (int ms) => Start(ExecutionContext.Capture()!, ms));
        app.MapPost("/busy", (int ms) => Start(JobContext!, ms));
    }

    private static IResult Start(ExecutionContext context, int milliseconds)
    {
        var duration = TimeSpan.FromMilliseconds(milliseconds);
        // Starve the thread pool from a dedicated thread, because the pool still has to send the HTTP response.
        new Thread(() => ExecutionContext.Run(context, _ => Starve(duration), null)) { IsBackground = true }.Start();
        return Results.Accepted();
    }

    private static void Starve(TimeSpan duration)
    {
        ThreadPool.GetMaxThreads(out var maxThreads, out var ports);
        ThreadPool.GetMinThreads(out var minThreads, out _);
        ThreadPool.SetMaxThreads(Math.Max(minThreads, Environment.ProcessorCount), ports);
        using var released = new ManualResetEventSlim();
        using var remaining = new CountdownEvent(BlockingWorkItems);
        for (var i = 0; i < BlockingWorkItems; i++)
        {
            ThreadPool.QueueUserWorkItem(_ =>
            {
                released.Wait();
                remaining.Signal();
            }, null);
        }

        Thread.Sleep(duration);
        released.Set();
        ThreadPool.SetMaxThreads(maxThreads, ports);
        remaining.Wait();
    }
}
