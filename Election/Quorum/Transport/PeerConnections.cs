using System.Collections.Concurrent;
using System.Net.WebSockets;

namespace AspireElection.Stores.Quorum.Transport;

/// <summary>Manages one peer's outbound and inbound connections to all other peers.</summary>
internal sealed class PeerConnections : IAsyncDisposable
{
    /// <summary>The path at which a peer accepts connections, relative to its address in the peer list.</summary>
    public const string Path = "/quorum";

    /// <summary>The maximum number of concurrent handshakes. Further connections are rejected.</summary>
    private const int MostStrangers = 64;

    private static readonly TimeSpan ProofLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FlushLimit = TimeSpan.FromMilliseconds(200);

    private readonly PeerList _peers;
    private readonly ClusterKey _key;
    private readonly TimeProvider _clock;
    private readonly Func<bool> _isCut;
    private readonly Action<Connection, ReadOnlyMemory<byte>> _heard;
    private readonly QuorumReporter _reporter;
    private readonly Dictionary<string, PeerDial> _dials;
    private readonly ConcurrentDictionary<string, CancellationTokenSource> _accepted = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _closing = new();
    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ConnectTimeout = ProofLimit,
        // A peer that is down is redialed continuously, which is not worth tracing.
        ActivityHeadersPropagator = null,
    });

    private int _strangers;

    /// <param name="peers">The peer list.</param>
    /// <param name="key">The shared cluster key.</param>
    /// <param name="clock">The clock used for timeouts.</param>
    /// <param name="reporter">Logs refused connections and unexpected connection failures.</param>
    /// <param name="isCut">Returns whether all traffic is currently dropped.</param>
    /// <param name="heard">Receives each message and the connection on which to respond. Must not block.</param>
    public PeerConnections(
        PeerList peers,
        ClusterKey key,
        TimeProvider clock,
        QuorumReporter reporter,
        Func<bool> isCut,
        Action<Connection, ReadOnlyMemory<byte>> heard)
    {
        _peers = peers;
        _key = key;
        _clock = clock;
        _isCut = isCut;
        _heard = heard;
        _reporter = reporter;
        _dials = peers.Others.Keys.ToDictionary(peer => peer, peer => new PeerDial(peer, peers, key, _http, clock, reporter, Hear), StringComparer.Ordinal);
    }

    /// <summary>Sends a message to a peer. It is dropped if no connection is available within one second.</summary>
    public void Send(string peer, byte[] content)
    {
        if (!_isCut() && _dials.TryGetValue(peer, out var dial))
            dial.Send(content);
    }

    /// <summary>Returns why peers cannot be connected to, as a suffix for an error message; it may be empty.</summary>
    public string DescribeFailures(IEnumerable<string> peers) => string.Concat(
        peers.Select(peer => _dials.GetValueOrDefault(peer)?.LastFailure is { } cause ? $". {peer}: {cause}" : ""));

    /// <summary>Serves an inbound connection until it closes.</summary>
    public async Task ServeAsync(WebSocket socket, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closing.Token);
        try
        {
            if (await ProveAsync(socket, ending.Token) is not { } connection)
                return;
            if (connection.Peer == Claim.Client)
                await connection.RunAsync(Hear, ending.Token);
            else
                await ServePeerAsync(connection, ending);
        }
        catch (Exception broken) when (broken is WebSocketException or IOException or OperationCanceledException or TimeoutException)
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
        await Task.WhenAll(_dials.Values.Select(d => d.FlushAsync(FlushLimit)));
        await DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_closing.IsCancellationRequested)
            return;
        await _closing.CancelAsync();
        foreach (var dial in _dials.Values)
            await dial.DisposeAsync();
        _http.Dispose();
    }

    private async Task ServePeerAsync(Connection connection, CancellationTokenSource ending)
    {
        // The newest connection wins, because a restarted peer leaves a stale one open.
        CancellationTokenSource? older = null;
        _accepted.AddOrUpdate(connection.Peer, ending, (_, before) =>
        {
            older = before;
            return ending;
        });
        CancelQuietly(older);
        _dials[connection.Peer].DialNow();
        try
        {
            await connection.RunAsync(Hear, ending.Token);
        }
        finally
        {
            _accepted.TryRemove(new(connection.Peer, ending));
        }
    }

    private async Task<Connection?> ProveAsync(WebSocket socket, CancellationToken cancellationToken)
    {
        if (Interlocked.Increment(ref _strangers) > MostStrangers)
        {
            Interlocked.Decrement(ref _strangers);
            return null;
        }

        try
        {
            using var limit = new CancellationTokenSource(ProofLimit, _clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
            var nonce = Handshake.NewNonce();
            await socket.SendAsync(Handshake.Greeting(nonce), either.Token);
            if (await socket.ReceiveAsync(Handshake.Largest, either.Token) is not { } message)
                return null;
            var (claim, refusal) = Handshake.Judge(message, nonce, _key, _peers);
            await socket.SendAsync(Handshake.Verdict(refusal, claim, nonce, _key), either.Token);
            if (refusal == ConnectionRefusal.None)
                return new Connection(socket, claim!, dialled: false, Handshake.ConnectionKeys(claim!, nonce, _key), new SendQueue(_clock), _clock);
            _reporter.Refused(claim?.From, refusal);
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _strangers);
        }
    }

    private void Hear(Connection connection, ReadOnlyMemory<byte> content)
    {
        if (!_isCut())
            _heard(connection, content);
    }

    private static void CancelQuietly(CancellationTokenSource? older)
    {
        try
        {
            older?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The older connection has just closed on its own.
        }
    }
}
