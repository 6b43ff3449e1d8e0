using System.Runtime.InteropServices;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

/// <summary>
/// Ends the process normally if the application is stopped while the host's start waits. A host cannot abandon its
/// start: if the waiting service returns, the others start on the old schema, and if it throws, the process crashes.
/// </summary>
internal sealed class InterruptedStart : IDisposable
{
    /// <summary>How long disposing the host, which flushes its logs and telemetry, can delay the exit.</summary>
    private static readonly TimeSpan MaxDisposalTime = TimeSpan.FromSeconds(5);

    private readonly IServiceProvider _services;
    private readonly PosixSignalRegistration[] _registrations;
    private volatile bool _wasSignaled;

    public InterruptedStart(IServiceProvider services)
    {
        _services = services;
        // The host's lifetime still handles these signals.
        PosixSignal[] signals = [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT];
        _registrations = [.. signals.Select(signal => PosixSignalRegistration.Create(signal, OnSignal))];
    }

    public bool HasOccurred =>
        _services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.IsCancellationRequested == true;

    /// <summary>Exits after a signal. Otherwise it throws, because the process may be a test runner.</summary>
    public async Task EndAsync(CancellationToken cancellationToken)
    {
        if (_wasSignaled)
        {
            var host = (IAsyncDisposable)_services.GetRequiredService<IHost>();
            var clock = ElectionRuntime.Of(_services).Clock;
            await host.DisposeAsync().AsTask().CompletesWithinAsync(MaxDisposalTime, clock, CancellationToken.None);
            Environment.Exit(Environment.ExitCode);
        }

        var stopped = new OperationCanceledException("The application was stopped while starting.", cancellationToken);
        AppDomain.CurrentDomain.UnhandledException += (_, crash) =>
        {
            if (crash.ExceptionObject == stopped)
                Environment.Exit(Environment.ExitCode);
        };
        throw stopped;
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    private void OnSignal(PosixSignalContext signal) => _wasSignaled = true;
}
