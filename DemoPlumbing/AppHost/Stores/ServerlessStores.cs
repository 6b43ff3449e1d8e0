using System.Security.Cryptography;
using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>The ports on which the replicas of a project listen as the peers of a quorum.</summary>
internal sealed record QuorumPorts(IReadOnlyList<int> Ports) : IResourceAnnotation;

/// <summary>Configures the stores that need no server. Their folders are deleted when the AppHost exits.</summary>
internal static class ServerlessStores
{
    public static void AddFileStore(
        this IDistributedApplicationBuilder builder, params IResourceBuilder<DotnetProjectResource>[] projects)
    {
        var folder = TemporaryFolder.Add(builder, "locks");
        Console.WriteLine($"The file store keeps its leases in {folder}");
        foreach (var project in projects)
            project.WithEnvironment("LOCK_DIR", folder);
    }

    /// <summary>Makes the replicas the peers of a quorum. Call it after <c>WithReplicas</c>.</summary>
    /// <remarks>
    /// All replicas get the same environment, and the ports behind Aspire's proxy are not known in advance. The peer
    /// list therefore gives each replica a second port. After a restart, it is the same peer with the same state.
    /// </remarks>
    public static IResourceBuilder<DotnetProjectResource> WithQuorum(
        this IResourceBuilder<DotnetProjectResource> worker)
    {
        if (!DemoSupport.EnvironmentName.Equals("Development", StringComparison.OrdinalIgnoreCase))
        {
            throw new DistributedApplicationException(
                "--store quorum: the workers refuse its temporary data folder in the environment " +
                $"{DemoSupport.EnvironmentName}; set DOTNET_ENVIRONMENT to Development");
        }

        var builder = worker.ApplicationBuilder;
        var folder = TemporaryFolder.Add(builder, "quorum");
        Console.WriteLine($"The workers form the quorum store and keep their logs in {folder}");
        // The link to the election page leads to the first peer.
        List<int> ports = [builder.FixedOrFreePort("dashboard", 5080)];
        while (ports.Count < worker.Resource.GetReplicaCount())
            ports = [.. ports.Union([LoopbackPort.Free()])];

        var peers = ports.Select((port, i) => $"{worker.Resource.Name}-{i + 1}=http://127.0.0.1:{port}");
        var key = builder.AddSecret("cluster-key", RandomNumberGenerator.GetHexString(32));
        return worker.WithAnnotation(new QuorumPorts(ports))
            .WithEnvironment("PEERS", string.Join(',', peers))
            .WithEnvironment("DATA_DIR", folder)
            .WithEnvironment("ELECTION_CLUSTER_KEY", key);
    }
}
