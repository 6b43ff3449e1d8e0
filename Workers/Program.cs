using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.ServiceDefaults;
using AspireElection.Workers.Demos;
using AspireElection.Workers.Drills;
using AspireElection.Workers.Http;
using AspireElection.Workers.Jobs;
using AspireElection.Workers.Output;
using AspireElection.Workers.Settings;
using AspireElection.Workers.Stores;
using Microsoft.Extensions.Options;

namespace AspireElection.Workers;

/// <summary>The demo worker: one node of an election, with its jobs, console output and HTTP endpoints.</summary>
internal static class Program
{
    public static async Task<int> Main(string[] arguments)
    {
        StandardStreams.DiscardIfClosed();
        Terminal.UseUtf8();
        if (arguments is [Demo.Verb, .. var demo])
            return await Demo.RunAsync(demo);
        using var earlyStop = new EarlyStop();
        if (SettingsLoader.Read(arguments, out var exitCode) is not { } settings)
            return exitCode;
        await using var output = StandardStreams.OpenOutput();
        using var lines = new LineWriter(output);
        try
        {
            var app = Build(settings, lines, election =>
            {
                // Other callers of Build may replace the store with one that refuses partitions.
                Counters.AddTo(election, settings);
                election.Services.AddSingleton<IHostedService>(earlyStop).AddHostedService<StopOnEndOfInput>();
            });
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

    /// <param name="settings">The validated settings.</param>
    /// <param name="lines">The writer for event lines.</param>
    /// <param name="extend">Adds further jobs or services, for example in tests.</param>
    public static WebApplication Build(
        WorkerSettings settings, LineWriter lines, Action<ElectionBuilder>? extend = null)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            Args = StartArguments.DisableConfigReload,
            ContentRootPath = AppContext.BaseDirectory,
        });
        builder.AddServiceDefaults();
        builder.AddOutput(settings, lines);
        builder.AddServers(settings);
        builder.Services.AddHealthChecks().AddElection(settings.LockName);

        var election = builder.AddElection(settings.LockName, settings.ApplyTo)
            .UseChosenStore(settings)
            .AddSqlMigrations(services => services.GetRequiredService<IReadOnlyList<SqlMigration>>())
            .AddLeaderJob<CacheWarming>()
            .AddLeaderJob<StaleMembers>()
            .AddLeaderJob<Alerts>();
        extend?.Invoke(election);

        var app = builder.Build();
        var candidate = app.GetElection(settings.LockName);
        app.Services.GetRequiredService<ServerSettingsCheck>().Attach(candidate);
        // Invalid job settings are reported here, because the host would also log them with a stack trace.
        candidate.JobClient.Prepare();
        app.UseElectionHostFiltering(settings);
        app.MapDefaultEndpoints();
        app.MapElection();
        app.MapDrills(settings);
        if (settings.Quorum is not null)
            app.MapElectionQuorum();
        return app;
    }
}
