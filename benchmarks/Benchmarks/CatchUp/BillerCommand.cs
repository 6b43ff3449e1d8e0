using System.Globalization;
using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Report;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>Implements <c>biller LIBRARY TENANTS FIRST_NIGHT</c>, a child process that bills tenants.</summary>
internal static class BillerCommand
{
    public const string CommandName = "biller";
    public const string Prepare = "prepare", Start = "start";

    /// <summary>Begins the response to each command. The duration of an <see cref="OperatorCall"/> follows.</summary>
    public const string Done = "done";

    public static async Task RunAsync(string[] arguments)
    {
        if (arguments is not [var library, var tenants, var firstNight])
            throw new ArgumentException("Usage: biller LIBRARY TENANTS FIRST_NIGHT");

        var invariant = CultureInfo.InvariantCulture;
        var plan = new BillingPlan(int.Parse(tenants, invariant), DateTimeOffset.Parse(firstNight, invariant));
        var connection = Environment.GetEnvironmentVariable(ContenderCommand.ConnectionVariable)!;
        IBiller biller = library == Names.Quartz
            ? new QuartzBiller(plan, connection)
            : new OwnBiller(plan, connection, commitsOnce: library == Names.OwnCommitOnce);
        Console.WriteLine(Done);

        // Reading the console blocks a thread, which must not be one of the pool.
        while (await Task.Factory.StartNew(
            Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } command)
        {
            var duration = TimeSpan.Zero;
            if (Enum.TryParse<OperatorCall>(command, out var call))
                duration = await ((OwnBiller)biller).TimeAsync(call);
            else
                await (command == Prepare ? biller.PrepareAsync() : biller.StartAsync());

            Console.WriteLine(string.Create(invariant, $"{Done} {duration.TotalMilliseconds}"));
        }

        // A graceful shutdown would wait for a server that may have stopped too.
        Environment.Exit(0);
    }
}
