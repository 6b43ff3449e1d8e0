using System.Globalization;
using System.Security.Cryptography;
using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>Configures the replicas as peers of the quorum store.</summary>
/// <remarks>
/// All replicas of a project get the same environment, and their ports are not known in advance. The peer list
/// therefore has one entry per replica, each with a dedicated port. A replica acts as the peer with its name, and
/// listens on that port in addition to its address behind Aspire's proxy. After a restart it is the same peer, with its
/// persisted state.
/// </remarks>
/// <param name="List">The peer list, in the format of the workers' <c>PEERS</c>.</param>
/// <param name="Folder">The folder for the peers' persistent state. It is deleted when the AppHost exits.</param>
/// <param name="Key">The shared cluster key.</param>
internal sealed record QuorumPeers(string List, string Folder, IResourceBuilder<ParameterResource> Key)
{
    public static QuorumPeers Add(IDistributedApplicationBuilder builder, string worker, int replicas)
    {
        var folder = TemporaryFolder.Add(builder, "quorum");
        var ports = new HashSet<int>();
        while (ports.Count < replicas) ports.Add(LoopbackPort.Free());
        var list = string.Join(',', ports.Select((port, i) => string.Create(
            CultureInfo.InvariantCulture, $"{worker}-{i + 1}=http://127.0.0.1:{port}")));
        Console.WriteLine($"The workers form the quorum store and keep their logs in {folder}");
        var key = builder.AddParameter("cluster-key", RandomNumberGenerator.GetHexString(32), secret: true);
        return new QuorumPeers(list, folder, key);
    }

    public void ApplyTo(IResourceBuilder<DotnetProjectResource> project) => project
        .WithEnvironment("PEERS", List)
        .WithEnvironment("DATA_DIR", Folder)
        .WithEnvironment("ELECTION_CLUSTER_KEY", Key);
}
