using System.Net;
using System.Net.Sockets;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>
/// Keeps a connection to the Aspire AppHost while the host runs, and serves the AppHost's requests on it. The replica
/// opens the connection, so it needs no endpoint. The elections never wait for the AppHost.
/// </summary>
internal sealed class AppHostClient(
    AppHostSettings settings, AppHostCommands commands, TimeProvider clock, ILogger logger)
    : IHostedLifecycleService, IDisposable
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>The AppHost polls twice per second, but an unresponsive one must not delay the exit.</summary>
    private static readonly TimeSpan MaxWaitForPoll = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private bool _hasStarted;

    /// <summary>Registers the client if an AppHost has announced itself, and otherwise nothing.</summary>
    public static void AddTo(IServiceCollection services, string election, Func<string, string?> environment)
    {
        if (string.IsNullOrEmpty(environment(AppHostProtocol.EndpointVariable)))
            return;
        FaultInjectingStore.AddTo(services, election);
        services.TryAddSingleton<ElectionPagePath>();
        services.TryAddKeyedSingleton(election, new RunQueue(TimeProvider.System));
        services.TryAddKeyedSingleton(election, (provider, key) => new WorkReporter(
            provider.GetRequiredKeyedService<Candidate>(key),
            provider.GetRequiredKeyedService<WorkloadController>(key),
            provider.GetRequiredKeyedService<RunQueue>(key)));
        services.AddHostedService(provider => provider.GetRequiredService<AppHostClient>());
        services.TryAddSingleton(provider => new AppHostClient(
            new AppHostSettings(environment),
            new AppHostCommands(provider),
            TimeProvider.System,
            CandidateFactory.CreateLogger(provider)));
    }

    /// <summary>Connects before any work runs, which can be before the host starts. Idempotent.</summary>
    public void Connect()
    {
        if (Interlocked.Exchange(ref _hasStarted, true))
            return;
        if (settings.Problem is { } problem)
            ElectionLog.AppHostSettingsInvalid(logger, problem);
        else
            _running = DetachedTask.Start(() => RunAsync(settings.Endpoint!, _stopping.Token));
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        Connect();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        // The host may have been disposed, which leaves nothing to report.
        if (!_stopping.IsCancellationRequested)
            await commands.StopReported.CompletesWithinAsync(MaxWaitForPoll, clock, CancellationToken.None);

        await _stopping.CancelAsync();
        await _running;
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// Cancels the source without disposing it, because a host can be stopped after it was disposed. The source has no
    /// timer to release.
    /// </summary>
    public void Dispose() => _stopping.Cancel();

    private async Task RunAsync(IPEndPoint endpoint, CancellationToken stopping)
    {
        var hasWarned = false;
        while (!stopping.IsCancellationRequested)
        {
            var isConnected = false;
            try
            {
                using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                using var appHost = await ConnectAsync(socket, endpoint, stopping);
                (isConnected, hasWarned) = (true, false);
                while (!stopping.IsCancellationRequested)
                    await commands.RespondAsync(appHost, await appHost.ReceiveAsync(stopping), stopping);
            }
            catch (Exception exception)
            {
                // A closed connection is routine: the AppHost disconnects a replica that is paused in a debugger.
                if (!isConnected && !hasWarned && !stopping.IsCancellationRequested)
                {
                    hasWarned = true;
                    var reason = exception is OperationCanceledException ? "it did not respond" : exception.Message;
                    ElectionLog.AppHostUnavailable(logger, endpoint, reason);
                }
            }

            await clock.PauseAsync(ReconnectDelay, stopping);
        }
    }

    private async Task<MessageSocket> ConnectAsync(Socket socket, IPEndPoint endpoint, CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(AppHostProtocol.HandshakeTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        await socket.ConnectAsync(endpoint, linked.Token);
        var appHost = new MessageSocket(socket);
        await AppHostProtocol.AuthenticateAppHostAsync(appHost, settings.Replica, settings.Token, linked.Token);
        return appHost;
    }
}
