using System.Runtime.InteropServices;

namespace AspireElection.Workers;

/// <summary>
/// Handles a stop signal that arrives before the host has registered its own handlers. By default the process would
/// exit with the signal's code, as if it had crashed. It holds no lease yet, so it can exit immediately with code 0.
/// </summary>
internal sealed class EarlyStop : IHostedLifecycleService, IDisposable
{
    private readonly PosixSignalRegistration[] _signals =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, Exit),
        PosixSignalRegistration.Create(PosixSignal.SIGINT, Exit),
    ];

    /// <summary>
    /// Unregisters the early stop-signal handlers. The host handles signals from now on, so a worker that is stopped
    /// during its migrations releases the migration lease.
    /// </summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        foreach (var signal in _signals)
            signal.Dispose();
    }

    private static void Exit(PosixSignalContext signal)
    {
        signal.Cancel = true;
        Environment.Exit(0);
    }
}
