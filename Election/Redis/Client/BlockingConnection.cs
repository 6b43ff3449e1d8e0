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
    /// <exception cref="ErrorResponseException">The server refused the connection.</exception>
    public static BlockingConnection Open(EndPoint server, ConfigurationOptions options, int database, TimeSpan timeout)
    {
        var connection = new BlockingConnection(BlockingStreams.Connect(server, options, timeout));
        try
        {
            connection.Send([Resp.Handshake(options)]);
            if (database != 0)
                connection.Send([Resp.Command("SELECT", database.ToString(CultureInfo.InvariantCulture))]);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends the commands together, and returns their responses, such as <c>:1</c>.</summary>
    /// <exception cref="ErrorResponseException">A command failed. The connection cannot be used again.</exception>
    public List<string> Send(IReadOnlyList<byte[]> commands)
    {
        _stream.Write([.. commands.SelectMany(command => command)]);
        return [.. commands.Select(_ => ReadResponse())];
    }

    public void Dispose() => _reader.Dispose();

    private string ReadResponse()
    {
        var response = _reader.ReadLine() ?? throw new EndOfStreamException("The server closed the connection.");
        if (response.StartsWith('-'))
            throw new ErrorResponseException(response);

        return response;
    }
}

/// <summary>An error response on a <see cref="BlockingConnection"/>. It may quote a password.</summary>
internal sealed class ErrorResponseException(string response) : Exception(response);
