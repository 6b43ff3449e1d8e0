using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.Hosting.Histories;

/// <summary>A real generic host whose <see cref="HostOptions.ShutdownTimeout"/> passes in simulated time.</summary>
/// <remarks>
/// The host starts a real timer for that timeout, and takes no <see cref="TimeProvider"/>. It therefore gets private
/// options without a timeout, whereas its services still see the default.
/// </remarks>
internal sealed class SimulatedTimeHost : IHost, IAsyncDisposable
{
    private readonly IHost _host;
    private readonly TimeProvider _clock;
    private readonly TimeSpan _shutdownTimeout;

    public SimulatedTimeHost(IServiceProvider services, TimeProvider clock)
    {
        _host = services.GetRequiredService<IHost>();
        _clock = clock;
        _shutdownTimeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        var options = _host.GetType().GetField("_options", BindingFlags.Instance | BindingFlags.NonPublic)
            ?? throw new MissingFieldException(_host.GetType().Name, "_options");
        options.SetValue(_host, new HostOptions { ShutdownTimeout = Timeout.InfiniteTimeSpan });
    }

    public IServiceProvider Services => _host.Services;

    public Action? OnStarted { get; init; }

    public Action? OnStopping { get; init; }

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        await _host.StartAsync(cancellationToken);
        OnStarted?.Invoke();
    }

    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        OnStopping?.Invoke();
        using var timeout = new CancellationTokenSource(_shutdownTimeout, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        await _host.StopAsync(either.Token);
    }

    public ValueTask DisposeAsync() => ((IAsyncDisposable)_host).DisposeAsync();

    public void Dispose() => throw new NotSupportedException("Blocking calls are not allowed in the simulation.");
}
