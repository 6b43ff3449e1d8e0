using System.Runtime.InteropServices;
using AspireElection.Hosting;
using AspireElection.Partitions;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Histories;
using AspireElection.Tests.Migrations.Histories;
using AspireElection.Timing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Host = AspireElection.Tests.Histories.Host;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>What a program's <c>Main</c> is doing.</summary>
internal enum MainPhase
{
    WaitingBeforeStart,

    /// <summary>The application's own code runs between its wait and the host's start.</summary>
    Preparing,
    Starting,
    WaitingAfterStart,
    Serving,
    Stopping,
}

internal enum StopCause
{
    Signal,

    /// <summary>The application calls <c>StopApplication</c>, or a test stops its host.</summary>
    ApplicationCall,

    /// <summary>A service calls <c>StopApplication</c> because the election has stopped it.</summary>
    ServiceCall,

    /// <summary>The library ends the process.</summary>
    Library,
}

/// <summary>The first request to stop a process.</summary>
internal sealed record StopRequest(StopCause Cause, long At, MainPhase Phase);

/// <summary>One process of the application: a generic host with default options, and its <c>Main</c>.</summary>
internal sealed class HostProcess
{
    private readonly Deployment _deployment;
    private readonly Host _machine;
    private readonly SeededRandom _random;
    private readonly SimulatedProcess _process;
    private readonly SimulatedTimeHost _host;
    private readonly IHostApplicationLifetime _lifetime;
    private readonly List<Execution> _executions = [];
    private Candidate? _candidate;

    public HostProcess(Deployment deployment, Node node, IElectionStore store, SeededRandom random)
    {
        _deployment = deployment;
        _machine = node.Host!;
        _random = random;
        _process = new SimulatedProcess(OnEnding);
        Node = node;
        Build = deployment.Deployed[node.Index];
        Main = node == deployment.TestNode ? MainKind.IntegrationTest : deployment.Application.Main;
        _host = new SimulatedTimeHost(BuildServices(store), Clock)
        {
            OnStarted = () => Phase = MainPhase.Serving,
            OnStopping = () => Phase = MainPhase.Stopping,
        };
        _lifetime = _host.Services.GetRequiredService<IHostApplicationLifetime>();
        _lifetime.ApplicationStopping.Register(() => OnStopRequested(StopCause.Library));
        _lifetime.ApplicationStopped.Register(() => HasHostStopped = true);
    }

    public Node Node { get; }

    public Build Build { get; }

    public MainKind Main { get; }

    public MainPhase Phase { get; private set; }

    public StopRequest? Stop { get; private set; }

    public IReadOnlyList<Execution> Executions => _executions;

    public bool IsAlive => _machine.IsAlive;

    /// <summary>Whether the host has started, and nothing has requested its stop.</summary>
    public bool IsServing => IsAlive && Phase == MainPhase.Serving && Stop is null;

    public bool IsServerStopping { get; set; }

    /// <summary>Whether the last <c>StoppedAsync</c> has returned.</summary>
    public bool HasHostStopped { get; private set; }

    public bool HasRunFinallyBlock { get; private set; }

    public bool HasMetDatabaseOutage { get; set; }

    public bool WasWaitInterrupted { get; private set; }

    public bool WasStartInterrupted { get; private set; }

    /// <summary>When a migration step that can never succeed first failed, or null.</summary>
    public long? MigrationBrokeAt { get; private set; }

    public int ExitCode => _process.ExitCode;

    public TimeProvider Clock => _machine.Clock;

    public long Now => _deployment.Now;

    private Candidate Election => _host.GetElection(Tests.Histories.History.Election);

    public void Run()
    {
        _ = _process.RunAsync(MainAsync);
        // The program has resolved it by now. An earlier call would change the order in which the host disposes it.
        _candidate = Election;
    }

    public void Signal(PosixSignal signal) => Post(() =>
    {
        Note($"receives {signal}");
        OnStopRequested(StopCause.Signal);
        return _process.DeliverAsync(signal);
    });

    public void StopApplication(StopCause cause)
    {
        OnStopRequested(cause);
        _lifetime.StopApplication();
    }

    public void Post(Func<Task> action) => _machine.Post(_ => _ = action(), null);

    /// <summary>Gives an operator's command, as an admin endpoint would. It fails if the store does.</summary>
    public void Command(string description, Func<ILeaderElection, Task> command) => Post(async () =>
    {
        if (!IsServing)
            return;

        Note(description);
        try
        {
            await command(Election);
        }
        catch (Exception exception)
        {
            if (exception is not StoreUnavailableException && IsServing)
                _deployment.Fail(HostPromises.NothingThrows, $"{this} {description}, which throws {exception}");
        }
    });

    /// <summary>Counts work as running until the result is disposed or the process is gone.</summary>
    public Execution Begin(string name, WorkKind kind, CancellationToken stoppingToken)
    {
        var execution = new Execution(this, name, kind);
        if (!IsAlive)
            return execution;

        Note($"begins {name}");
        _deployment.Work.OnBeginning(execution);
        _executions.Add(execution);
        stoppingToken.Register(execution.OnStopRequested);
        _candidate?.Leadership?.Resigning.Register(() => execution.TermEndedAt = Now);
        return execution;
    }

    public void OnListening()
    {
        Note("listens");
        _deployment.Work.OnSchemaUsed(this, "the web server");
    }

    public void OnMigrationBroken() => MigrationBrokeAt ??= Now;

    public Task DelayAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Clock);

    public void Note(string text)
    {
        if (IsAlive)
            _deployment.Note($"{this} {text}");
    }

    /// <summary>A process that was killed leaves its candidate in the static telemetry state.</summary>
    public void UnregisterTelemetry()
    {
        _candidate?.Telemetry.Unregister();
        foreach (var service in _candidate?.Work.Workload.Partitions?.Nodes ?? [])
            PartitionMetrics.Unregister(service);
    }

    public override string ToString() => $"node {Node.Index} ({Build.Name})";

    private IServiceProvider BuildServices(IElectionStore store)
    {
        if (Main == MainKind.IntegrationTest)
        {
            var web = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            web.WebHost.UseTestServer();
            AddApplication(web, store);
            return web.Build().Services;
        }

        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<IHostLifetime>(services =>
            new SimulatedConsoleLifetime(_process, services.GetRequiredService<IHostApplicationLifetime>()));
        AddApplication(builder, store);
        return builder.Build().Services;
    }

    private void AddApplication(IHostApplicationBuilder builder, IElectionStore store)
    {
        var runtime = new ElectionRuntime(Clock, _machine.Threads, _random.Fork(1)) { Process = _process };
        builder.Services.AddSingleton(runtime);
        builder.Logging.AddProvider(new CapturingLogger(LogLevel.Information, id => Note($"logs {id.Name}")));
        // The default node ID is the machine's name, which differs in a real deployment.
        var election = builder
            .AddElection(Tests.Histories.History.Election, options => options.NodeId = $"n{Node.Index}")
            .UseStore(_ => store);
        new SchemaChanges(this, _deployment.Database, _random.Fork(2)).AddTo(election);
        new ApplicationWork(this, _deployment.Application).AddTo(election);
    }

    private async Task MainAsync()
    {
        try
        {
            await (Main switch
            {
                MainKind.WaitBeforeStart => WaitAndRunAsync(),
                MainKind.WaitAfterStart => StartAndWaitAsync(),
                MainKind.IntegrationTest => TestAsync(),
                _ => RunHostAsync(),
            });
        }
        catch (OperationCanceledException) when (Phase == MainPhase.Starting)
        {
            WasStartInterrupted = true;
            throw;
        }
        finally
        {
            HasRunFinallyBlock = true;
        }
    }

    private Task RunHostAsync()
    {
        Phase = MainPhase.Starting;
        return _host.RunAsync();
    }

    private async Task WaitAndRunAsync()
    {
        await WaitForJobAsync(MainPhase.WaitingBeforeStart);
        Phase = MainPhase.Preparing;
        await DelayAsync(_random.Pick(0, 0, 1, 25));
        await RunHostAsync();
    }

    private async Task StartAndWaitAsync()
    {
        await using var host = _host;
        Phase = MainPhase.Starting;
        await host.StartAsync();
        await WaitForJobAsync(MainPhase.WaitingAfterStart);
        Phase = MainPhase.Serving;
        await host.WaitForShutdownAsync();
    }

    private async Task TestAsync()
    {
        await using var host = _host;
        Phase = MainPhase.Starting;
        try
        {
            await host.StartAsync();
        }
        catch (Exception exception) when (exception.ToString().Contains(SchemaChanges.Error, StringComparison.Ordinal))
        {
            OnStopRequested(StopCause.ApplicationCall);
            return;
        }

        OnStopRequested(StopCause.ApplicationCall);
        await host.StopAsync();
    }

    private async Task WaitForJobAsync(MainPhase phase)
    {
        Phase = phase;
        try
        {
            await Election.WaitForJobAsync(_deployment.Application.AwaitedJob);
        }
        catch (OperationCanceledException)
        {
            WasWaitInterrupted = true;
            throw;
        }

        Note("returns from its wait");
        _deployment.Work.OnSchemaUsed(this, "the code after the wait");
    }

    private void OnStopRequested(StopCause cause)
    {
        if (Stop is not null || !IsAlive)
            return;

        Stop = new StopRequest(cause, Now, Phase);
        Note($"is to exit: {cause} while {Phase}");
        _deployment.Exits.OnStopRequested(this);
    }

    private void OnEnding(Ending ending, Exception? exception)
    {
        if (!IsAlive)
            return;

        Note($"exits: {ending}, code {ExitCode}");
        _deployment.Exits.OnEnding(this, ending, exception);
        _deployment.Kill(this);
    }
}
