using System.Net.Sockets;
using System.Text;
using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.Servers;

/// <summary>A real Redis.</summary>
public sealed class RedisServer : RealServer
{
    public RedisServer()
        : this(Locate)
    {
    }

    private RedisServer(Func<LocalServer> find)
        : base(find)
    {
    }

    /// <summary>The cluster bus port, or 0 for a standalone server.</summary>
    public int BusPort { get; private init; }

    /// <summary>
    /// A connection string for admin commands such as CONFIG and FLUSHALL, which the client otherwise refuses to send.
    /// </summary>
    public string AdminConnectionString => ConnectionString + ",allowAdmin=true";

    /// <summary>Creates a node that can join a Redis Cluster.</summary>
    /// <param name="password">The password of the other nodes, or empty for the first node.</param>
    public static RedisServer CreateClusterNode(string password)
    {
        var (found, bus) = (Locate(), FreePorts.Next());
        return new RedisServer(() =>
            found with
            {
                Password = password.Length > 0 ? password : found.Password,
                Flags = $"--cluster-enabled yes --cluster-port {bus}",
            })
        { BusPort = bus };
    }

    /// <summary>Creates a server that also accepts TLS connections, on a second port.</summary>
    /// <param name="tlsPort">The second port.</param>
    /// <param name="pemFile">The server's certificate and its private key.</param>
    public static RedisServer CreateWithTls(int tlsPort, string pemFile) =>
        new(() => Locate() with { Flags = TlsFlags(tlsPort, pemFile) });

    /// <summary>Creates a cluster node with a second port for TLS, which it announces under a host name.</summary>
    public static RedisServer CreateNamedClusterNode(int tlsPort, string pemFile, string issuerFile)
    {
        var bus = FreePorts.Next();
        var flags = $"{TlsFlags(tlsPort, pemFile)} --tls-ca-cert-file {issuerFile} --tls-cluster yes "
            + $"--cluster-enabled yes --cluster-port {bus} "
            + "--cluster-announce-hostname localhost --cluster-preferred-endpoint-type hostname";
        return new RedisServer(() => Locate() with { Password = "same-on-every-node", Flags = flags })
        {
            BusPort = bus,
        };
    }

    internal override async Task ProbeAsync(CancellationToken cancellation)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", Port, cancellation);
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"AUTH {Password}\r\nPING\r\nQUIT\r\n"), cancellation);
        using var reader = new StreamReader(stream, Encoding.ASCII);
        string reply = await reader.ReadToEndAsync(cancellation);
        // Redis responds with -LOADING while it loads its data.
        if (!reply.Contains("+PONG", StringComparison.Ordinal)) throw new IOException(reply);
    }

    private static string TlsFlags(int port, string pemFile) =>
        $"--tls-port {port} --tls-cert-file {pemFile} --tls-key-file {pemFile} --tls-auth-clients no";

    private static LocalServer Locate() => Programs.Require("redis", () => LocalServer.Redis(FreePorts.Next()));

    private protected override bool IsNotReadyError(Exception exception) => exception is SocketException or IOException;
}
