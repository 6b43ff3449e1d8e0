using AspireElection.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.FaultNodes;

/// <summary>Waits for an endless migration, in one of the ways that programs do: <c>wait MAIN FOLDER</c>.</summary>
internal static class WaitCommand
{
    public const string CommandName = "wait";

    public const string Run = "run";
    public const string RunAndCatch = "run-and-catch";
    public const string BeforeStart = "before-start";
    public const string AfterStart = "after-start";
    public const string CatchAndRun = "catch-and-run";
    public const string CatchAndReturn = "catch-and-return";
    public const string CatchAndShutDown = "catch-and-shut-down";

    public const string Waiting = "the wait has begun";
    public const string Migrating = "the step has begun";
    public const string StepEnded = "the step has cleaned up";
    public const string ServiceStopped = "the service has stopped";
    public const string Finally = "the finally block has run";

    public static async Task<int> RunAsync(string main, string folder)
    {
        var startsFirst = main is AfterStart or CatchAndShutDown;
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddHostedService<Service>();
        builder.AddElection("shop", options => options.WaitForMigrations = !startsFirst)
            .UseFile(folder)
            .AddMigrations<IServiceProvider>((_, token) => MigrateAsync(token));
        var host = builder.Build();
        try
        {
            if (startsFirst)
                await host.StartAsync();

            if (main is not (Run or RunAndCatch))
                await WaitAsync(host, catches: main is CatchAndRun or CatchAndReturn or CatchAndShutDown);

            if (main != CatchAndReturn)
                await (startsFirst ? host.WaitForShutdownAsync() : host.RunAsync());

            return Environment.ExitCode;
        }
        catch (OperationCanceledException) when (main == RunAndCatch)
        {
            return Environment.ExitCode;
        }
        finally
        {
            Console.WriteLine(Finally);
        }
    }

    private static async Task WaitAsync(IHost host, bool catches)
    {
        var waiting = host.GetElection("shop").WaitForJobAsync("migrations");
        Console.WriteLine(Waiting);
        try
        {
            await waiting;
        }
        catch (OperationCanceledException) when (catches)
        {
            // The program continues without its migrations.
        }
    }

    private static async Task MigrateAsync(CancellationToken token)
    {
        Console.WriteLine(Migrating);
        await Task.WhenAny(Task.Delay(Timeout.Infinite, token));
        // An exit that does not wait for the step would be quicker than this.
        await Task.Delay(300, CancellationToken.None);
        Console.WriteLine(StepEnded);
        token.ThrowIfCancellationRequested();
    }

    private sealed class Service : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Console.WriteLine(ServiceStopped);
            return Task.CompletedTask;
        }
    }
}
