using AspireElection.DemoPlumbing;
using AspireElection.Hosting;
using AspireElection.Workers.Demos;
using AspireElection.Workers.Drills;
using AspireElection.Workers.Http;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Output;
using AspireElection.Workers.Settings;
using AspireElection.Workers.Stores;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers;

/// <summary>Adds the demo's flags, stores, console output and failover tests to <c>Program.cs</c>.</summary>
/// <param name="settings">The validated settings.</param>
/// <param name="output">Receives the event lines.</param>
/// <param name="earlyStop">The signal handlers of a worker that is a whole process, or null in a test.</param>
internal sealed class DemoNode(WorkerSettings settings, Stream output, EarlyStop? earlyStop = null) : IDisposable
{
    private readonly LineWriter _lines = new(output);

    public string Election => settings.LockName;

    /// <summary>
    /// Reads the settings. Ends the process if they are invalid, and after <c>--help</c> or the <c>demo</c> command.
    /// </summary>
    public static async Task<DemoNode> FromArgumentsAsync(string[] arguments)
    {
        StandardStreams.DiscardIfClosed();
        Terminal.UseUtf8();
        if (arguments is [Demo.Verb, .. var demo])
            Environment.Exit(await Demo.RunAsync(demo));

        var earlyStop = new EarlyStop();
        var settings = SettingsLoader.Read(arguments, out var exitCode);
        if (settings is null)
            Environment.Exit(exitCode);
        return new DemoNode(settings, StandardStreams.OpenOutput(), earlyStop);
    }

    public WebApplicationBuilder CreateBuilder()
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            Args = StartArguments.DisableConfigReload,
            ContentRootPath = AppContext.BaseDirectory,
        });
        builder.AddOutput(settings, _lines);
        builder.AddServerSettings(settings);
        builder.Services.AddHealthChecks().AddElection(Election);
        builder.Services.Configure<ElectionOptions>(Election, settings.ApplyTo);
        if (earlyStop is not null)
            builder.Services.AddSingleton<IHostedService>(earlyStop).AddHostedService<StopOnEndOfInput>();
        return builder;
    }

    /// <summary>Selects the store, and adds the partitioned service unless that store would refuse it.</summary>
    public void Configure(ElectionBuilder election)
    {
        election.UseChosenStore(settings);
        if (settings.Store.Kind is "redis" or "postgres" or "file" or "memory")
            election.AddPartitionedService<Counters>(Counters.Partitions, options => options.Name = Counters.Name);
    }

    /// <summary>Creates the election, and maps its status endpoints and the failover tests.</summary>
    public void Prepare(WebApplication app)
    {
        var candidate = app.GetElection(Election);
        app.Services.GetRequiredService<ServerSettingsCheck>().Attach(candidate);
        // Invalid job settings are reported here, because the host would also log them with a stack trace.
        candidate.Work.Prepare();
        app.UseElectionHostFiltering(settings);
        app.MapElection();
        app.MapDrills(settings);
        if (settings.Quorum is not null)
            app.MapElectionQuorum();
    }

    /// <summary>Runs the worker until it is stopped, and returns the exit code.</summary>
    public async Task<int> RunAsync(WebApplication app)
    {
        try
        {
            Prepare(app);
            return await app.RunUntilShutdownAsync(settings);
        }
        catch (StoreUnavailableException exception)
        {
            // The node's local storage is unusable. Unlike a server outage, this does not resolve by waiting.
            await Console.Error.WriteLineAsync(exception.Message);
            return WorkerRunner.StartupFailedExitCode;
        }
        catch (OptionsValidationException exception)
        {
            await Console.Error.WriteLineAsync(string.Join(Environment.NewLine, exception.Failures));
            return WorkerRunner.InvalidSettingsExitCode;
        }
    }

    public void Dispose()
    {
        _lines.Dispose();
        earlyStop?.Dispose();
    }
}
