using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.Servers;

/// <summary>A real etcd server or cluster member, with a minimum lease TTL of one second.</summary>
public sealed class EtcdServer : RealServer
{
    /// <summary>A server's minimum lease TTL is 1.5 times its election timeout, in whole seconds.</summary>
    private static readonly TimeSpan s_shortElectionTimeout = TimeSpan.FromMilliseconds(600);

    private static readonly HttpClient s_client = new();

    private readonly bool _tls;

    public EtcdServer()
        : this(s_shortElectionTimeout, [], "")
    {
    }

    private EtcdServer(TimeSpan electionTimeout, IReadOnlyList<int> cluster, string flags)
        : base(() => Programs.Require("etcd", () => LocalServer.Etcd(FreePorts.Next())) with
        {
            ElectionTimeout = electionTimeout,
            Cluster = cluster,
            Flags = flags,
        }) => _tls = flags.Contains("--cert-file", StringComparison.Ordinal);

    /// <summary>Creates a server with etcd's default timing, whose minimum lease TTL is two seconds.</summary>
    public static EtcdServer WithDefaultTiming() => new(TimeSpan.FromSeconds(1), [], "");

    public static EtcdServer With(string flags) => new(s_shortElectionTimeout, [], flags);

    /// <summary>
    /// Creates the members of an etcd cluster without starting them. The first member responds only once a second one
    /// is running.
    /// </summary>
    public static IReadOnlyList<EtcdServer> Cluster(int size)
    {
        int[] peers = [.. Enumerable.Range(0, size).Select(_ => FreePorts.Next())];
        return
        [
            .. peers.Select(own => new EtcdServer(s_shortElectionTimeout, [own, .. peers.Where(p => p != own)], "")),
        ];
    }

    internal override async Task ProbeAsync(CancellationToken cancellation)
    {
        if (_tls)
        {
            // Only check the port. Whether the server accepts a client is for the test to verify.
            using var client = new System.Net.Sockets.TcpClient();
            await client.ConnectAsync("127.0.0.1", Port, cancellation);
            return;
        }
        // Without a leader, /health returns 503.
        string response = await s_client.GetStringAsync(new Uri($"http://127.0.0.1:{Port}/health"), cancellation);
        if (!response.Contains("true", StringComparison.Ordinal)) throw new HttpRequestException(response);
    }

    private protected override bool IsNotReadyError(Exception exception) =>
        exception is HttpRequestException or System.Net.Sockets.SocketException or IOException or TaskCanceledException;
}
