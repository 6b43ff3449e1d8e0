using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A leader's own connection to the server, on which it only listens: while it is open the first in line sees that somebody does. When it closes, the
/// term ends. Not one of the client's, which come back by themselves and tell of their end on the pool; and on a thread that nothing else can hold up.
/// </summary>
internal sealed class LeaderConnection(RedisCalls calls, Term term, Candidacy candidacy) : IDisposable
{
    /// <summary>
    /// The system asks the server's so often whether the connection is open: a device on the way that forgets silent ones would close it towards the
    /// server alone. Without an answer for half a lease it closes.
    /// </summary>
    private const int KeepAliveSeconds = 1, FewestTries = 3, MostTries = 100;

    private const int GreetingMilliseconds = 2000;

    private readonly ManualResetEventSlim _over = new();
    private readonly byte[] _heard = new byte[512];
    private Socket? _socket;
    private volatile bool _listens;
    private volatile bool _hasClosed;

    /// <summary>Whether the term has ended with it.</summary>
    public bool HasClosed => _hasClosed;

    public void Begin() => new Thread(Run) { IsBackground = true, Name = "leader's connection" }.UnsafeStart();

    /// <summary>The leader has ceased to lead.</summary>
    public void Dispose()
    {
        _over.Set();
        Volatile.Read(ref _socket)?.Dispose();
    }

    /// <summary>Nobody will see to the term any more: it ends before the connection does.</summary>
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
            // Trust has ended; a listener of the user's threw when it was told. The process must not end with this thread.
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

            // Nobody has seen it listen, so its lease decides.
            if (!hasTold)
                candidacy.CannotReplace(trouble);
            _over.Wait(candidacy.LeaseDuration);
        }
    }

    /// <summary>Until the connection closes. Says what was wrong with it.</summary>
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
            // A full fence: who disposes says so first and then looks for a socket, so that one of both sees the other.
            Interlocked.Exchange(ref _socket, socket);
            if (_over.IsSet)
                return "";
            socket.Connect(server);
            using var stream = Secured(socket, server, settings);
            // First, and answered: a server that is full, or wants a password, must not cost the term.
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
