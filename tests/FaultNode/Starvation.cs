using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace AspireElection.FaultNodes;

/// <summary>Blocks every thread pool thread for a given time, as badly written application code would.</summary>
internal static class Starvation
{
    private const int BlockingWorkItems = 200;

    public static void Map(WebApplication app) => app.MapPost("/starve", (int ms) =>
    {
        var duration = TimeSpan.FromMilliseconds(ms);
        // Starve the thread pool from a dedicated thread, because the pool still has to send the HTTP response.
        new Thread(() => Starve(duration)) { IsBackground = true }.Start();
        return Results.Accepted();
    });

    private static void Starve(TimeSpan duration)
    {
        ThreadPool.GetMaxThreads(out var maxThreads, out var ports);
        ThreadPool.GetMinThreads(out var minThreads, out _);
        ThreadPool.SetMaxThreads(Math.Max(minThreads, Environment.ProcessorCount), ports);
        using var released = new ManualResetEventSlim();
        using var remaining = new CountdownEvent(BlockingWorkItems);
        for (var i = 0; i < BlockingWorkItems; i++)
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ =>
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
