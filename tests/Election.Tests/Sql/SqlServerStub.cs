using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace AspireElection.Tests.Sql;

/// <summary>
/// Speaks enough of TDS, SQL Server's protocol, for the real driver to log in and send a statement. The statement ends
/// only when the driver cancels it.
/// </summary>
internal sealed class SqlServerStub : IAsyncDisposable
{
    private const int HeaderLength = 8;
    private const byte LastPacket = 0x01;

    private readonly LoopbackListener _listener;
    private readonly byte[]? _responseToCancel;
    private volatile bool _hasStatement;

    private SqlServerStub(byte[]? responseToCancel)
    {
        _responseToCancel = responseToCancel;
        _listener = new LoopbackListener(ServeAsync);
    }

    private enum PacketType : byte
    {
        Batch = 0x01,
        Response = 0x04,
        Attention = 0x06,
        Login = 0x10,
        PreLogin = 0x12,
    }

    private enum TokenType : byte
    {
        Error = 0xAA,
        LoginAcknowledgment = 0xAD,
        EnvironmentChange = 0xE3,
        Done = 0xFD,
    }

    private enum DoneStatus : byte
    {
        Final = 0x00,
        Error = 0x02,
        Attention = 0x20,
    }

    public string ConnectionString =>
        $"Server=tcp:127.0.0.1,{_listener.Port};User ID=shop;Encrypt=False;Pooling=False;Connect Timeout=60";

    /// <summary>Whether the driver has sent a statement.</summary>
    public bool HasStatement => _hasStatement;

    /// <summary>Version 16.0.1000, as the protocol encodes it.</summary>
    private static byte[] ServerVersion => [0x10, 0x00, 0x03, 0xE8];

    public static SqlServerStub ThatAcknowledgesCancel() => new(Done(DoneStatus.Attention));

    public static SqlServerStub ThatReportsErrorOnCancel(int number) =>
        new([.. Error(number), .. Done(DoneStatus.Error), .. Done(DoneStatus.Attention)]);

    public static SqlServerStub ThatDisconnectsOnCancel() => new(responseToCancel: null);

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    private async Task ServeAsync(NetworkStream stream)
    {
        while (true)
        {
            switch (await ReadMessageAsync(stream))
            {
                case PacketType.PreLogin:
                    await RespondAsync(stream, PreLoginResponse());
                    break;
                case PacketType.Login:
                    await RespondAsync(stream, LoginResponse());
                    break;
                case PacketType.Batch:
                    _hasStatement = true;
                    break;
                case PacketType.Attention when _responseToCancel is not null:
                    await RespondAsync(stream, _responseToCancel);
                    break;
                default:
                    return;
            }
        }
    }

    private static async Task<PacketType> ReadMessageAsync(NetworkStream stream)
    {
        var header = new byte[HeaderLength];
        do
        {
            await stream.ReadExactlyAsync(header);
            var length = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(2));
            await stream.ReadExactlyAsync(new byte[length - HeaderLength]);
        }
        while ((header[1] & LastPacket) == 0);

        return (PacketType)header[0];
    }

    private static async Task RespondAsync(NetworkStream stream, byte[] body)
    {
        byte[] packet = [(byte)PacketType.Response, LastPacket, .. new byte[HeaderLength - 2], .. body];
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), (ushort)packet.Length);
        await stream.WriteAsync(packet);
    }

    /// <summary>Lists two options, each with the offset and the length of its value, and then the values.</summary>
    private static byte[] PreLoginResponse()
    {
        const byte EndOfOptions = 0xFF;
        const byte EncryptionNotSupported = 0x02;
        byte[] versionOption = [0x00, 0, 11, 0, 6];
        byte[] encryptionOption = [0x01, 0, 17, 0, 1];
        return [.. versionOption, .. encryptionOption, EndOfOptions, .. ServerVersion, 0, 0, EncryptionNotSupported];
    }

    private static byte[] LoginResponse()
    {
        const byte DatabaseChange = 0x01;
        const byte TransactSql = 0x01;
        byte[] protocolVersion = [0x74, 0x00, 0x00, 0x04];
        var database = Token(TokenType.EnvironmentChange, [DatabaseChange, .. Name("shop"), .. Name("")]);
        var acknowledgment = Token(
            TokenType.LoginAcknowledgment, [TransactSql, .. protocolVersion, .. Name("stub"), .. ServerVersion]);
        return [.. database, .. acknowledgment, .. Done(DoneStatus.Final)];
    }

    private static byte[] Error(int number)
    {
        const byte State = 1;
        const byte Severity = 16;
        var message = $"Error {number}.";
        byte[] text = [(byte)message.Length, 0, .. Encoding.Unicode.GetBytes(message)];
        byte[] serverProcedureAndLine = [.. Name("stub"), .. Name(""), .. Int32(1)];
        return Token(TokenType.Error, [.. Int32(number), State, Severity, .. text, .. serverProcedureAndLine]);
    }

    /// <summary>The rest of the status, the command and the row count are zero.</summary>
    private static byte[] Done(DoneStatus status) => [(byte)TokenType.Done, (byte)status, .. new byte[11]];

    private static byte[] Token(TokenType type, byte[] body) => [(byte)type, checked((byte)body.Length), 0, .. body];

    private static byte[] Name(string text) => [(byte)text.Length, .. Encoding.Unicode.GetBytes(text)];

    private static byte[] Int32(int value)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, value);
        return bytes;
    }
}
