using System.Net;
using System.Text.Json;
using AspireElection.Hosting;

namespace AspireElection.Resources;

/// <summary>The AppHost's end of an authenticated connection from a replica.</summary>
/// <param name="replica">The resource name that the replica has sent.</param>
/// <param name="peer">The replica's end of the connection.</param>
/// <param name="socket">The socket, which this instance disposes.</param>
/// <param name="clock">The clock for timeouts.</param>
internal sealed class ReplicaConnection(string replica, EndPoint peer, MessageSocket socket, TimeProvider clock)
    : IDisposable
{
    /// <summary>
    /// A command is sent only once, so the timeout must outlast a stall of a busy machine. It is also how long the role
    /// of a replica that is paused in a debugger remains visible.
    /// </summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _exchange = new(1);

    public string Replica => replica;

    public EndPoint Peer => peer;

    /// <summary>Whether the latest status had <see cref="AppHostProtocol.EndedByElection"/>.</summary>
    public bool IsEndedByElection { get; set; }

    /// <summary>Sends a request, and returns the response or null if there was none.</summary>
    public Task<string[]?> RequestAsync(string[] request, CancellationToken cancellationToken) =>
        ExchangeAsync<string[]>(request, async limit => await socket.ReceiveAsync(limit), cancellationToken);

    /// <summary>Returns null if the connection has closed, or the replica has an earlier package.</summary>
    public Task<WorkReport?> RequestWorkAsync(string election, bool withRows, CancellationToken cancellationToken) =>
        ExchangeAsync(
            [AppHostProtocol.Work, election, withRows ? AppHostProtocol.WithRows : ""],
            async limit => await socket.ReceiveAsync(limit) is not [AppHostProtocol.Ok, ..] ? null
                : JsonSerializer.Deserialize(
                    await socket.ReceiveDocumentAsync(limit), WorkReportJson.Default.WorkReport),
            cancellationToken);

    private async Task<T?> ExchangeAsync<T>(
        string[] request, Func<CancellationToken, Task<T?>> receive, CancellationToken cancellationToken)
        where T : class
    {
        await _exchange.WaitAsync(cancellationToken);
        try
        {
            using var timeout = new CancellationTokenSource(Timeout, clock);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            await socket.SendAsync(request, linked.Token);
            return await receive(linked.Token);
        }
        catch (Exception e)
            when (e is IOException or JsonException or ObjectDisposedException or OperationCanceledException)
        {
            // A late response would be mistaken for that of the next request, so the replica has to reconnect.
            socket.Dispose();
            return null;
        }
        finally
        {
            _exchange.Release();
        }
    }

    /// <summary>Closes the socket. The semaphore stays usable, because a command may still be waiting.</summary>
    public void Dispose() => socket.Dispose();
}
