using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.UpgradeNode;

/// <summary>
/// A node for rolling updates. It reads commands from standard input, prints a <see cref="NodeEvent"/> per line, and
/// stops gracefully when its input ends.
/// </summary>
internal static class Program
{
    /// <param name="args">The node ID, the store, and optionally flags such as <see cref="NodeCache.Flag"/>.</param>
    private static async Task Main(string[] args)
    {
        var (nodeId, store) = (args[0], new NodeStore(args[1]));
        var leader = new LeaderWork();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.SetMinimumLevel(LogLevel.Warning)
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.Configure<ConsoleLifetimeOptions>(options => options.SuppressStatusMessages = true);
        var election = store.Use(builder.AddElection(Workload.Election, options =>
        {
            options.NodeId = nodeId;
            // A stall of several seconds must neither end a term nor cut a drain short. Nodes stop gracefully, so only
            // the retry period determines how long an update takes.
            options.LeaseDuration = Workload.LeaseDuration;
            options.DrainLimit = TimeSpan.FromSeconds(20);
            options.RetryPeriod = TimeSpan.FromMilliseconds(400);
            options.WarmUp = false;
            options.WhileLeading.Add(leader.RunAsync);
        }));
        Workload.AddJobsTo(election);
        if (store.HasPartitions)
            Workload.AddPartitionsTo(election);

        if (args.Contains(NodeCache.Flag))
            NodeCache.AddTo(election, nodeId);

        if (args.Contains(YearlyJobs.Flag))
            YearlyJobs.AddTo(election, isManual: args.Contains(YearlyJobs.ManualFlag));

        if (Array.Find(args, arg => arg.StartsWith(NightlyJob.Flag, StringComparison.Ordinal)) is { } tenants)
        {
            NightlyJob.SetKeys(tenants[NightlyJob.Flag.Length..]);
            NightlyJob.AddTo(election, args);
        }

        using var host = builder.Build();
        await host.StartAsync();
        var commands = new NodeCommands(host.GetElection(Workload.Election), store, leader, host.Services);
        while (await Console.In.ReadLineAsync() is { } line)
            (await commands.ExecuteAsync(line)).Print();
        await host.StopAsync();
    }
}
