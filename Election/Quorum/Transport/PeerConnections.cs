using System.Collections.Concurrent;
using System.Net.WebSockets;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>Manages one peer's outbound and inbound connections to all other peers.</summary>
internal sealed class PeerConnections : IAsyncDisposable
{
    /// <summary>The path at which a peer accepts connections, relative to its address in the peer list.</summary>
    public const string Path = "/quorum";

    /// <summary>The maximum number of concurrent handshakes. Further connections are rejected.</summary>
    private const int MaxPendingHandshakes = 64;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromMilliseconds(200);

    private readonly PeerList _peers;
    private readonly ClusterKey _key;
    private readonly TimeProvider _clock;
    private readonly Func<bool> _isIsolated;
    private readonly Action<Connection, ReadOnlyMemory<byte>> _onMessage;
    private readonly QuorumReporter _reporter;
    private readonly Dictionary<string, PeerDialer> _dialers;
    private readonly ConcurrentDictionary<string, CancellationTokenSource> _accepted = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _closing = new();
    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ConnectTimeout = HandshakeTimeout,
        // A peer that is down is redialed continuously, which is not worth tracing.
        ActivityHeadersPropagator = null,
    });

    private int _pendingHandshakes;

    /// <param name="peers">The peer list.</param>
    /// <param name="key">The shared cluster key.</param>
    /// <param name="clock">The clock used for timeouts.</param>
    /// <param name="reporter">Logs refused connections and unexpected connection failures.</param>
    /// <param name="isIsolated">Returns whether all traffic is currently dropped.</param>
    /// <param name="onMessage">Receives each message and the connection on which to respond. Must not block.</param>
    public PeerConnections(
        PeerList peers,
        ClusterKey key,
        TimeProvider clock,
        QuorumReporter reporter,
        Func<bool> isIsolated,
        Action<Connection, ReadOnlyMemory<byte>> onMessage)
    {
        _peers = peers;
        _key = key;
        _clock = clock;
        _isIsolated = isIsolated;
        _onMessage = onMessage;
        _reporter = reporter;
        _dialers = peers.Others.Keys.ToDictionary(
            peer => peer,
            peer => new PeerDialer(peer, peers, key, _http, clock, reporter, OnMessage),
            StringComparer.Ordinal);
    }

    /// <summary>Sends a message to a peer. It is dropped if no connection is available within one second.</summary>
    public void Send(string peer, byte[] content)
    {
        if (!_isIsolated() && _dialers.TryGetValue(peer, out var dialer))
            dialer.Send(content);
    }

    /// <summary>Returns why peers cannot be connected to, as a suffix for an error message; it may be empty.</summary>
    public string DescribeFailures(IEnumerable<string> peers) => string.Concat(
        peers.Select(peer => _dialers.GetValueOrDefault(peer)?.LastFailure is { } cause ? $". {peer}: {cause}" : ""));

    /// <summary>Serves an inbound connection until it closes.</summary>
    public async Task ServeAsync(WebSocket socket, CancellationToken cancellationToken)
    {
        using var lifetime = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closing.Token);
        try
        {
            if (await AuthenticateAsync(socket, lifetime.Token) is not { } connection)
                return;
            if (connection.Peer == Claim.Client)
                await connection.RunAsync(OnMessage, lifetime.Token);
            else
                await ServePeerAsync(connection, lifetime);
        }
        catch (Exception exception)
            when (exception is WebSocketException or IOException or OperationCanceledException or TimeoutException)
        {
            // The connection failed during the handshake.
        }
        finally
        {
            socket.Abort();
        }
    }

    /// <summary>Flushes pending messages and closes all connections gracefully, within half a second.</summary>
    public async Task CloseAsync()
    {
        await Task.WhenAll(_dialers.Values.Select(d => d.FlushAsync(FlushTimeout)));
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_closing.IsCancellationRequested)
            return;
        await _closing.CancelAsync();
        foreach (var dialer in _dialers.Values)
            await dialer.DisposeAsync();
        _http.Dispose();
    }

    private async Task ServePeerAsync(Connection connection, CancellationTokenSource lifetime)
    {
        // The newest connection from a peer replaces the older one, because a restarted peer leaves a stale connection
        // open.
        CancellationTokenSource? older = null;
        _accepted.AddOrUpdate(connection.Peer, lifetime, (_, before) =>
        {
            older = before;
            return lifetime;
        });
        CancelIfNotDisposed(older);
        _dialers[connection.Peer].DialNow();
        try
        {
            await connection.RunAsync(OnMessage, lifetime.Token);
        }
        finally
        {
            _accepted.TryRemove(new(connection.Peer, lifetime));
        }
    }

    private async Task<Connection?> AuthenticateAsync(WebSocket socket, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _pendingHandshakes) > MaxPendingHandshakes)
        {
            Interlocked.Decrement(ref _pendingHandshakes);
            return null;
        }

        try
        {
            using var timeout = new CancellationTokenSource(HandshakeTimeout, _clock);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            var nonce = Handshake.CreateNonce();
            await socket.SendAsync(Handshake.Greeting(nonce), linked.Token);
            if (await socket.ReceiveAsync(Handshake.MaxMessageSize, linked.Token) is not { } message)
                return null;
            var (claim, refusal) = Handshake.VerifyClaim(message, nonce, _key, _peers);
            await socket.SendAsync(Handshake.Verdict(refusal, claim, nonce, _key), linked.Token);
            if (refusal == ConnectionRefusal.None)
                return new Connection(
                    socket,
                    claim!,
                    isDialer: false,
                    Handshake.ConnectionKeys(claim!, nonce, _key),
                    new SendQueue(_clock),
                    _clock);
            _reporter.Refused(claim?.From, refusal);
            // Aborting immediately could reset the connection before the other side has read why it was refused.
            await socket.CloseAsync(WebSocketCloseStatus.PolicyViolation, null, linked.Token);
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _pendingHandshakes);
        }
    }

    private void OnMessage(Connection connection, ReadOnlyMemory<byte> content)
    {
        if (!_isIsolated())
            _onMessage(connection, content);
    }

    private static void CancelIfNotDisposed(CancellationTokenSource? older)
    {
        try
        {
            older?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The peer's older connection has just closed on its own.
        }
    }
}
