using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// A connection with the client's credentials and TLS options, for commands whose response is a single line. It blocks
/// the calling thread, and needs no other.
/// </summary>
internal sealed class BlockingConnection : IDisposable
{
    private readonly Stream _stream;
    private readonly StreamReader _reader;

    private BlockingConnection(Stream stream)
    {
        _stream = stream;
        _reader = new StreamReader(stream);
    }

    /// <summary>Connects, logs in and selects the database.</summary>
    /// <exception cref="IOException">The server refused. The message is its response, unredacted.</exception>
    public static BlockingConnection Open(EndPoint server, ConfigurationOptions options, int database, TimeSpan timeout)
    {
        var connection = new BlockingConnection(BlockingStreams.Connect(server, options, timeout));
        try
        {
            connection.Execute(Resp.Handshake(options));
            if (database != 0)
                connection.Execute(Resp.Command("SELECT", database.ToString(CultureInfo.InvariantCulture)));
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends the commands together, and returns their responses, such as <c>:1</c> or <c>-ERR</c>.</summary>
    public List<string> Send(IReadOnlyList<byte[]> commands)
    {
        _stream.Write([.. commands.SelectMany(command => command)]);
        return [.. commands.Select(_ => ReadResponse())];
    }

    public void Dispose() => _reader.Dispose();

    private void Execute(byte[] command)
    {
        var response = Send([command])[0];
        if (!response.StartsWith('+'))
            throw new IOException(response);
    }

    private string ReadResponse() =>
        _reader.ReadLine() ?? throw new EndOfStreamException("The server closed the connection.");
}
