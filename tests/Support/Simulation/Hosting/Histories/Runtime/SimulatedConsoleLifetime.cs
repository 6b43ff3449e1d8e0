using System.Runtime.InteropServices;
using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Replaces the host's console lifetime, which would handle the signals of the test process.</summary>
internal sealed class SimulatedConsoleLifetime(ElectionProcess process, IHostApplicationLifetime lifetime)
    : IHostLifetime, IDisposable
{
    private readonly List<IDisposable> _registrations = [];

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        PosixSignal[] signals = [PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGTERM];
        _registrations.AddRange(signals.Select(signal => process.HandleSignal(signal, OnSignalAsync)));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _registrations.ForEach(registration => registration.Dispose());

    private Task OnSignalAsync(PosixSignalContext context)
    {
        context.Cancel = true;
        lifetime.StopApplication();
        return Task.CompletedTask;
    }
}
