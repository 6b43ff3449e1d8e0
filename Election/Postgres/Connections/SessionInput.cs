using System.Net.Sockets;
using System.Reflection;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Waits until an idle session has something to read or has ended. It never consumes any data.</summary>
/// <remarks>
/// If no message arrives, Npgsql's own wait ends only by a timeout or a cancellation. Both throw several exceptions,
/// and Winsock does not support a socket after a receive timeout. No public API exposes the socket, so it is found by
/// reflection. If a later Npgsql lacks one of the members, input always counts as available, and Npgsql waits.
/// </remarks>
internal sealed class SessionInput
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private const string ConnectorType = "Npgsql.Internal.NpgsqlConnector, Npgsql";
    private const string BufferType = "Npgsql.Internal.NpgsqlReadBuffer, Npgsql";

    private static readonly PropertyInfo? Connector = typeof(NpgsqlConnection).GetProperty("Connector", Any);
    private static readonly FieldInfo? ConnectorSocket = Type.GetType(ConnectorType)?.GetField("_socket", Any);
    private static readonly PropertyInfo? ReadBuffer = Type.GetType(ConnectorType)?.GetProperty("ReadBuffer", Any);
    private static readonly PropertyInfo? BytesLeft = Type.GetType(BufferType)?.GetProperty("ReadBytesLeft", Any);

    private readonly object? _connector;
    private readonly Socket? _socket;
    private Task _arrival = Task.CompletedTask;
    private volatile bool _hasFailed;

    /// <param name="connection">An open connection.</param>
    public SessionInput(NpgsqlConnection connection)
    {
        _connector = Connector?.GetValue(connection);
        if (Declares(ConnectorSocket, _connector))
            _socket = ConnectorSocket!.GetValue(_connector) as Socket;
    }

    /// <summary>What the store cannot do with this version of Npgsql, or null.</summary>
    public static string? Limitation => CanReadSocket && CanReadBuffer
        ? null
        : "the store cannot read the socket of this Npgsql version, so its idle sessions wait with timeouts, which " +
            "cost CPU time and can break a session on Windows; update AspireElection.Postgres";

    private static bool CanReadSocket => Connector is not null && ConnectorSocket?.FieldType == typeof(Socket);

    private static bool CanReadBuffer => ReadBuffer is not null && BytesLeft?.PropertyType == typeof(int);

    /// <summary>Whether the caller should let Npgsql read now.</summary>
    public bool IsAvailable => Wait(TimeSpan.Zero);

    /// <summary>Blocks until input is available, without the thread pool. Returns false after the timeout.</summary>
    public bool Wait(TimeSpan timeout)
    {
        if (_socket is null || _hasFailed || !IsBufferEmpty())
            return true;

        try
        {
            return _socket.Poll(timeout, SelectMode.SelectRead);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // Npgsql's read reports the error, and closes the connection.
            return true;
        }
    }

    /// <summary>Returns a task that completes when input is available, or earlier.</summary>
    /// <remarks>The caller may abandon the task and run a statement, whose response then completes it.</remarks>
    public Task WaitAsync()
    {
        if (IsAvailable)
            return Task.CompletedTask;

        if (_arrival.IsCompleted)
            _arrival = ReceiveNothingAsync(_socket!);
        return _arrival;
    }

    /// <summary>Closes the socket, which fails a call that Npgsql cannot cancel. Any thread may call this.</summary>
    public void Abort() => _socket?.Dispose();

    private static bool Declares(MemberInfo? member, object? owner) =>
        member?.DeclaringType?.IsInstanceOfType(owner) == true;

    private async Task ReceiveNothingAsync(Socket socket)
    {
        try
        {
            Task receive = socket.ReceiveAsync(Memory<byte>.Empty).AsTask();
            // Throwing is slow, and would delay stepping down.
            await receive.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _hasFailed = !receive.IsCompletedSuccessfully;
        }
        catch (ObjectDisposedException)
        {
            _hasFailed = true;
        }
    }

    /// <summary>Npgsql may have received several messages together, and returns after the first.</summary>
    private bool IsBufferEmpty()
    {
        var buffer = ReadBuffer?.GetValue(_connector);
        return Declares(BytesLeft, buffer) && BytesLeft!.GetValue(buffer) is 0;
    }
}
