using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>
/// Runs a node that executes one command per input line, and responds with a line that starts with that command.
/// </summary>
/// <remarks>
/// Starts and stops are kept in memory until the benchmark reads them, so that printing does not delay a handover.
/// Their timestamps are from the machine's monotonic clock, which all processes share.
/// </remarks>
internal static class NodeProtocol
{
    /// <summary>The connection string is in the environment, because arguments are visible to other users.</summary>
    public const string ConnectionVariable = "NODE_CONNECTION";

    /// <summary>Returns the new events, such as <c>start:12:TIMESTAMP</c>.</summary>
    public const string Read = "read";

    /// <summary>Stops the host, returns the new events, and exits.</summary>
    public const string Stop = "stop";

    /// <summary>Returns the size of the live heap in bytes.</summary>
    public const string Collect = "collect";

    /// <summary>Responds as soon as the node has renewed the lease of the plain election.</summary>
    public const string AwaitRenewal = "renewal";

    public const string StartEvent = "start";

    /// <summary>The partition index under which the leader of the plain election reports its events.</summary>
    public const int PlainElection = -1;

    private static readonly ConcurrentQueue<(bool IsStart, int Partition, long At)> s_events = new();

    public static string Connection =>
        Environment.GetEnvironmentVariable(ConnectionVariable)
        ?? throw new InvalidOperationException($"{ConnectionVariable} is not set; set it to a connection string");

    public static void RecordStart(int partition) => s_events.Enqueue((true, partition, Stopwatch.GetTimestamp()));

    public static void RecordStop(int partition) => s_events.Enqueue((false, partition, Stopwatch.GetTimestamp()));

    /// <summary>Creates a builder that logs only warnings and errors, and keeps them off standard output.</summary>
    public static HostApplicationBuilder CreateBuilder()
    {
        // Each host would otherwise watch the whole working directory, at a cost that depends on its contents.
        var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders()
            .SetMinimumLevel(LogLevel.Warning)
            .AddConsole(options => options.LogToStandardErrorThreshold = LogLevel.Trace);
        return builder;
    }

    /// <summary>Starts the host and reads commands on the main thread, so that no pool thread is occupied.</summary>
    public static void Run(IHost host, Action? awaitRenewal = null)
    {
        host.Start();
        for (var command = Console.ReadLine(); command is not null; command = Console.ReadLine())
        {
            if (command == Stop)
                host.StopAsync().GetAwaiter().GetResult();
            if (command == AwaitRenewal)
                awaitRenewal?.Invoke();
            var response = command switch
            {
                Read or Stop => string.Join(' ', DequeueEvents()),
                Collect => GC.GetTotalMemory(forceFullCollection: true).ToString(CultureInfo.InvariantCulture),
                _ => string.Empty,
            };
            Console.WriteLine($"{command} {response}");
            if (command == Stop)
                break;
        }

        // If the input has closed, the server may have stopped too, and a graceful shutdown would wait for it.
        Environment.Exit(0);
    }

    private static IEnumerable<string> DequeueEvents()
    {
        for (var left = s_events.Count; left > 0 && s_events.TryDequeue(out var next); left--)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture, $"{(next.IsStart ? StartEvent : Stop)}:{next.Partition}:{next.At}");
        }
    }
}
