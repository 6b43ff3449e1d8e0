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
    private readonly ElectionRuntime _runtime;
    private readonly IDisposable[] _registrations;
    private volatile bool _wasSignaled;

    public InterruptedStart(IServiceProvider services)
    {
        _services = services;
        _runtime = ElectionRuntime.Of(services);
        // The host's lifetime still handles these signals.
        PosixSignal[] signals = [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT];
        _registrations = [.. signals.Select(signal => _runtime.Process.HandleSignal(signal, OnSignalAsync))];
    }

    public bool HasOccurred =>
        _services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.IsCancellationRequested == true;

    /// <summary>Exits after a signal. Otherwise it throws, because the process may be a test runner.</summary>
    public async Task EndAsync(CancellationToken cancellationToken)
    {
        if (_wasSignaled)
        {
            var host = (IAsyncDisposable)_services.GetRequiredService<IHost>();
            var disposal = host.DisposeAsync().AsTask();
            await disposal.CompletesWithinAsync(MaxDisposalTime, _runtime.Clock, CancellationToken.None);
            _runtime.Process.Exit();
        }

        var stopped = new OperationCanceledException("The application was stopped while starting.", cancellationToken);
        _runtime.Process.HandleCrash(exception =>
        {
            if (exception == stopped)
                _runtime.Process.Exit();
        });
        throw stopped;
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    private Task OnSignalAsync(PosixSignalContext signal)
    {
        _wasSignaled = true;
        return Task.CompletedTask;
    }
}
