using AspireElection.Stores.Quorum;

namespace AspireElection.Workers.Stores;

/// <summary>
/// Closes the peer connections after this node has resigned and before the web server stops. The server would otherwise
/// wait for them as if they were pending requests.
/// </summary>
internal sealed class QuorumConnections(QuorumStore peer) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => peer.CloseConnectionsAsync();

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
