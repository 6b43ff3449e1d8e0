using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A leader's dedicated connection, used only for a subscription. The next candidate can see the subscriber while the
/// connection is open, and the term ends when it closes.
/// </summary>
/// <remarks>
/// The client's connections are unsuitable, because they reconnect automatically and report a disconnect on the thread
/// pool. This connection is read on a dedicated thread, which other work cannot delay.
/// </remarks>
internal sealed class LeaderConnection(RedisCalls calls, Term term, Candidacy candidacy) : IDisposable
{
    /// <summary>
    /// The TCP keep-alive interval and the limits of its retry count. Without keep-alives, a middlebox that drops idle
    /// connections could close only the server's side. The connection closes after half a lease duration without a
    /// response.
    /// </summary>
    private const int KeepAliveSeconds = 1, FewestTries = 3, MostTries = 100;

    private const int GreetingMilliseconds = 2000;

    private readonly ManualResetEventSlim _over = new();
    private readonly byte[] _heard = new byte[512];
    private Socket? _socket;
    private volatile bool _listens;
    private volatile bool _hasClosed;

    /// <summary>Whether the connection has closed and thereby ended the term.</summary>
    public bool HasClosed => _hasClosed;

    public void Begin() => new Thread(Run) { IsBackground = true, Name = "leader's connection" }.UnsafeStart();

    /// <summary>Closes the connection after the leader has stepped down.</summary>
    public void Dispose()
    {
        _over.Set();
        Volatile.Read(ref _socket)?.Dispose();
    }

    /// <summary>
    /// Ends the term and then closes the connection. Used when the store can no longer maintain the term.
    /// </summary>
    public void End()
    {
        EndTerm();
        Dispose();
    }

    private void EndTerm()
    {
        _hasClosed = true;
        try
        {
            candidacy.Disconnected(term);
        }
        catch (Exception)
        {
            // The term has already ended, and a user callback threw. An unhandled exception on this thread would
            // terminate the process.
        }
    }

    private void Run()
    {
        for (var hasTold = false; !_over.IsSet; hasTold = true)
        {
            var trouble = Listen();
            if (_over.IsSet)
                return;
            if (_listens)
            {
                EndTerm();
                return;
            }

            // No other node has seen the subscription, so only lease expiry can end the term.
            if (!hasTold)
                candidacy.CannotReplace(trouble);
            _over.Wait(candidacy.LeaseDuration);
        }
    }

    /// <summary>
    /// Subscribes and blocks until the connection closes. Returns a description of the error, if any.
    /// </summary>
    private string Listen()
    {
        try
        {
            var (server, settings) = calls.ServerOf(term.Election);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
            var tries = Math.Clamp(candidacy.LeaseDuration.TotalSeconds / 2 / KeepAliveSeconds, FewestTries, MostTries);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, (int)tries);
            // This must be a full fence. Dispose sets the flag and then reads the socket, so at least one thread sees
            // the other's write.
            Interlocked.Exchange(ref _socket, socket);
            if (_over.IsSet)
                return "";
            socket.Connect(server);
            using var stream = Secured(socket, server, settings);
            // Complete the handshake before subscribing, so that a server that is at its connection limit or requires a
            // password does not end the term.
            stream.ReadTimeout = GreetingMilliseconds;
            stream.Write(Resp.Greeting(settings));
            if (Read(stream) is not ['+', ..] and var refusal)
                return calls.LeaderConnectionError(refusal);
            stream.ReadTimeout = Timeout.Infinite;
            _listens = true;
            stream.Write(Resp.Command("SUBSCRIBE", calls.LeaderChannel(term)));
            while (Read(stream) is { Length: > 0 } said)
            {
                if (said[0] == '-')
                    candidacy.CannotReplace(calls.LeaderConnectionError(said));
            }

            return "";
        }
        catch (Exception exception)
        {
            return calls.LeaderConnectionError(exception.Message);
        }
    }

    private static Stream Secured(Socket socket, EndPoint server, ConfigurationOptions settings)
    {
        var plain = new NetworkStream(socket);
        if (!settings.Ssl)
            return plain;
        var secure = new SslStream(plain);
        secure.AuthenticateAsClient(settings.SslHost ?? (server as DnsEndPoint)?.Host ?? (server as IPEndPoint)?.Address.ToString() ?? "");
        return secure;
    }

    private string Read(Stream stream) => Encoding.UTF8.GetString(_heard, 0, stream.Read(_heard));
}
