using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Hosting;

namespace AspireElection.FaultNodes;

/// <summary>
/// An application that has nothing to do, and prints each first-chance exception: <c>idle STORE WORK</c>. The work is
/// <c>none</c>, <c>job</c> or <c>partitions</c>, and also names the election.
/// </summary>
internal static class IdleCommand
{
    public const string CommandName = "idle";
    public const string Ready = "has a leader";
    public const string Thrown = "thrown ";

    private const int Partitions = 12;

    public static async Task<int> RunAsync(string store, string work)
    {
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) => Print(thrown.Exception);
        var builder = Host.CreateApplicationBuilder();
        var election = builder.AddElection(work, options => options.NodeId = $"node-{Environment.ProcessId}");
        if (store == "redis")
            election.UseRedis("store");
        else
            election.UsePostgres("store");

        var hourly = JobSchedule.Every(TimeSpan.FromHours(1));
        if (work != "none")
            election.AddLeaderJob("report", hourly, (_, _) => Task.CompletedTask);
        if (work == "partitions")
            election.AddPartitionedJob("tenants", hourly, Partitions, (_, _) => Task.CompletedTask);

        using var host = builder.Build();
        await host.StartAsync();
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (host.GetElection(work).Leader is null)
            await poll.WaitForNextTickAsync();

        Console.WriteLine(Ready);
        await host.WaitForShutdownAsync();
        return 0;
    }

    private static void Print(Exception exception)
    {
        var frames = new StackTrace(skipFrames: 2).ToString().Split('\n', StringSplitOptions.TrimEntries);
        var callers = frames.Where(frame => !frame.StartsWith("at System.", StringComparison.Ordinal)).Take(2);
        Console.WriteLine($"{Thrown}{exception.GetType().Name} {string.Join(' ', callers)}");
    }
}
