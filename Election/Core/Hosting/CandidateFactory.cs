using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace AspireElection.Hosting;

/// <summary>Creates the candidate of an election from a host's services.</summary>
internal static class CandidateFactory
{
    /// <summary>How long disposing the host, which flushes its logs and telemetry, can delay an exit.</summary>
    private static readonly TimeSpan MaxDisposalTime = TimeSpan.FromSeconds(5);

    public static ILogger CreateLogger(IServiceProvider services) =>
        NonThrowingLogger.Wrap(services.GetService<ILoggerFactory>()?.CreateLogger("AspireElection.Election"));

    public static ElectionOptions GetOptions(IServiceProvider services, string election) =>
        services.GetRequiredService<IOptionsMonitor<ElectionOptions>>().Get(election);

    /// <summary>Returns the controller that an election's candidate has created, to register it as a service.</summary>
    public static WorkloadController GetController(IServiceProvider services, string election) =>
        services.GetRequiredKeyedService<Candidate>(election).Work;

    public static Candidate Create(IServiceProvider services, string election)
    {
        var (options, logger) = (GetOptions(services, election), CreateLogger(services));
        var cultures = services.GetRequiredService<ApplicationCultures>();
        var runtime = ElectionRuntime.Of(services);
        runtime = runtime with { Threads = runtime.Threads.With(cultures) };
        // At build time the store and the jobs may lack their connection strings.
        if (BuildTool.IsRunning)
            return new Candidate(election, new InProcessStore(runtime.Clock), options, logger, runtime);

        var store = services.GetKeyedService<IElectionStore>(election)
            ?? throw new InvalidOperationException(
                $"Election '{election}' has no store: add one, such as .UseRedis() or .UseFile(folder).");
        var candidate = new Candidate(
            election, services.GetKeyedService<StoreWrapper>(election)?.Wrap(store) ?? store, options, logger, runtime);
        var lifetime = services.GetService<IHostApplicationLifetime>();
        var shutdownTimeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        candidate.Context.Host = new NodeHost(lifetime, shutdownTimeout)
        {
            OnEarlyWork = () =>
            {
                DefaultDiagnostics.StartProviders(services);
                services.GetService<AppHostClient>()?.Connect();
            },
            LogInAsync = token => EarlyLogins.Start(services, election, token),
            IsUnderTest = () => IsUnderTest(services),
            ShutDownAsync = () => ShutDownAsync(services.GetRequiredService<IHost>(), candidate.Context),
        };
        candidate.Context.Environment = CreateGuard(services, candidate, options);
        var controller = candidate.Work;
        controller.Attach(() =>
        {
            // Work can run before the host starts, for a caller that waits for a job or reads a cache.
            cultures.Capture();
            return WorkloadFactory.Create(services, candidate, controller, store, options);
        });
        lifetime?.ApplicationStopping.UnsafeRegister(_ => candidate.Lifetime.OnStopRequested(), null);
        services.GetRequiredService<WarmUp>().Register(options);
        services.GetRequiredService<ConfigurationWatcher>().Watch(candidate, controller);
        return candidate;
    }

    private static EnvironmentGuard? CreateGuard(
        IServiceProvider services, Candidate candidate, ElectionOptions options)
    {
        // A test chooses its own nodes. A quorum consists of its configured peers, so no other node joins by mistake.
        var store = StoreCapabilities.Of(candidate.Store);
        if (options.Observer || store.IsLedByTest || store.LedgerReadsNeedLeader)
            return null;

        var host = services.GetService<IHostEnvironment>();
        var name = DeploymentName.Create(host?.ApplicationName, options.EnvironmentName ?? host?.EnvironmentName);
        return name is null ? null : new(candidate.Core, name);
    }

    /// <summary>
    /// Whether this is a web application in a process that has loaded <c>TestServer</c> or
    /// <c>WebApplicationFactory</c>. The factory leaves no trace in the host if it uses Kestrel.
    /// </summary>
    private static bool IsUnderTest(IServiceProvider services)
    {
        var server = Type.GetType(
            "Microsoft.AspNetCore.Hosting.Server.IServer, Microsoft.AspNetCore.Hosting.Server.Abstractions");
        if (server is null || services.GetService<IServiceProviderIsService>()?.IsService(server) != true)
            return false;

        return AppDomain.CurrentDomain.GetAssemblies().Any(assembly =>
            assembly.GetName().Name is "Microsoft.AspNetCore.TestHost" or "Microsoft.AspNetCore.Mvc.Testing");
    }

    private static async Task ShutDownAsync(IHost host, ElectionContext election)
    {
        using var timeout = new CancellationTokenSource(election.Host.ShutdownLimit, election.Clock);
        // The host logs what its services throw.
        if (election.Host is { HasStarted: true, Stopping.IsCompleted: false })
            await Task.WhenAny(host.StopAsync(timeout.Token));
        else if (election.Host.HasStarted)
            await election.Host.Stopped.CompletesWithinAsync(election.Host.ShutdownLimit, election.Clock);

        await ((IAsyncDisposable)host).DisposeAsync().AsTask().CompletesWithinAsync(MaxDisposalTime, election.Clock);
    }
}
