using System.Net.Sockets;
using System.Text;
using AspireElection.AppHost.Servers;
using AspireElection.Tests.Machine;

namespace AspireElection.Stores.Tests.Servers;

/// <summary>A real Redis.</summary>
public sealed class RedisServer : RealServer
{
    public RedisServer()
        : this(Found)
    {
    }

    private RedisServer(Func<LocalServer> find)
        : base(find)
    {
    }

    /// <summary>Where the other servers of its cluster reach it; 0 for one that is alone.</summary>
    public int BusPort { get; private init; }

    /// <summary>For what the tests themselves order, such as CONFIG and FLUSHALL: the client refuses to send that otherwise.</summary>
    public string AdminConnectionString => ConnectionString + ",allowAdmin=true";

    /// <summary>One that is to be joined with others.</summary>
    /// <param name="password">That of the others; empty for the first one.</param>
    public static RedisServer OfCluster(string password)
    {
        var (found, bus) = (Found(), FreePorts.Next());
        return new RedisServer(() => found with { Password = password.Length > 0 ? password : found.Password, Flags = $"--cluster-enabled yes --cluster-port {bus}" }) { BusPort = bus };
    }

    internal override async Task AskAsync(CancellationToken cancellation)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", Port, cancellation);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"AUTH {Password}\r\nPING\r\nQUIT\r\n"), cancellation);
        using var reader = new StreamReader(stream, Encoding.ASCII);
        string reply = await reader.ReadToEndAsync(cancellation);
        // While it loads its file Redis answers -LOADING.
        if (!reply.Contains("+PONG", StringComparison.Ordinal)) throw new IOException(reply);
    }

    private static LocalServer Found() => Programs.Need("redis", () => LocalServer.Redis(FreePorts.Next()));

    private protected override bool MeansNotYet(Exception exception) => exception is SocketException or IOException;
}
