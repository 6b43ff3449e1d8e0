using System.Globalization;
using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Processes;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.Busy;

/// <summary>Implements <c>busy LIBRARY STORE NAME BODY</c>, a child process that can run one busy job.</summary>
/// <remarks>
/// The main thread reads the commands and writes the responses, so the node reports its attempts while the thread pool
/// is full. The process exits when its input closes, so a killed benchmark leaves no processes behind.
/// </remarks>
internal static class BusyNodeCommand
{
    public const string CommandName = "busy";

    /// <summary>The line that the node prints when it runs the job or is ready to take it over.</summary>
    public const string Ready = "ready";

    /// <summary>The command that lets the job begin its work.</summary>
    public const string Work = "work";

    /// <summary>The command whose response is <c>count STARTS FINISHES</c>.</summary>
    public const string Count = "count";

    public static void Run(string[] arguments)
    {
        if (arguments is not [var library, var store, var electionName, var body])
            throw new ArgumentException("Usage: busy LIBRARY STORE NAME BODY");

        var job = new BusyJob(Enum.Parse<BusyBody>(body));
        ContenderJob.Body = job.RunAsync;
        var contender = CreateContender(library, store, electionName);
        contender.CampaignAsync().GetAwaiter().GetResult();
        Console.WriteLine(Ready);
        RunCommandLoop(job);
        GC.KeepAlive(contender);

        // A graceful shutdown would wait for the job, and for a server that may have stopped too.
        Environment.Exit(0);
    }

    private static IContender CreateContender(string library, string store, string electionName)
    {
        const string variable = ContenderCommand.ConnectionVariable;
        var connection = Environment.GetEnvironmentVariable(variable)
            ?? throw new ArgumentException($"{variable} is not set; set it to the store's connection string");
        return library switch
        {
            Names.Own => new HourlyJobContender(store, connection, electionName, Elector.LeaseDuration),
            Names.Quartz => new QuartzContender(connection, Elector.LeaseDuration),
            Names.Hangfire => new HangfireContender(connection, Elector.LeaseDuration),
            _ => throw new ArgumentException($"Unknown library '{library}'."),
        };
    }

    private static void RunCommandLoop(BusyJob job)
    {
        while (Console.ReadLine() is { } command)
        {
            switch (command)
            {
                case Work:
                    job.AllowWork();
                    break;
                case Count:
                    var counts = job.Counts;
                    Console.WriteLine(
                        string.Create(CultureInfo.InvariantCulture, $"{Count} {counts.Starts} {counts.Finishes}"));
                    break;
            }
        }
    }
}
