namespace AspireElection.AppHost;

/// <summary>The lease store that the AppHost selected, and the servers that are passed to the workers.</summary>
/// <param name="Name">The store's name, as in the workers' <c>--store</c>.</param>
/// <param name="Servers">
/// Redis and PostgreSQL, plus etcd if it is the store. Empty for the file store and the quorum store.
/// </param>
/// <param name="Folder">The folder of the file store, or null for any other store.</param>
internal sealed record ElectionStore(
    string Name, IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>> Servers, string? Folder)
{
    /// <summary>The replicas that form the quorum store, or null for any other store.</summary>
    public QuorumPeers? Quorum { get; init; }
}

/// <summary>
/// Adds the store servers as containers if a container engine can run them, and otherwise as local processes. Falls
/// back to the file store if neither works.
/// </summary>
internal static class ElectionStoreExtensions
{
    public static async Task<ElectionStore> AddStoreAsync(
        this IDistributedApplicationBuilder builder, TopologyOptions options)
    {
        if (options.Store == "file") return AddFileStore(builder);
        if (options.Store == "quorum") return new ElectionStore("quorum", [], Folder: null)
        {
            Quorum = QuorumPeers.Add(builder, options.Replicas),
        };

        var reason = "--servers local was specified";
        if (options.Servers != "local")
        {
            (var containers, reason) = await builder.TryAddContainersAsync(options.Store);
            if (containers is not null)
            {
                foreach (var server in containers) Console.WriteLine(
                    $"{server.Resource.Name}: runs in a container, because {reason}");
                return new ElectionStore(options.Store, containers, Folder: null);
            }

            if (options.Servers == "containers")
                throw new DistributedApplicationException(
                    $"--servers containers: {reason}. Start or fix the container engine, or omit --servers");
        }

        var (servers, missing) = builder.TryAddLocalServers(options.Store, reason);
        if (servers is not null) return new ElectionStore(options.Store, servers, Folder: null);
        if (options.Servers == "local") throw new DistributedApplicationException($"--servers local: {missing}");
        Console.WriteLine(
            $"{options.Store}: not started, because {reason}, and {missing}; using the file store instead");
        return AddFileStore(builder);
    }

    public static IResourceBuilder<ProjectResource> WithStore(
        this IResourceBuilder<ProjectResource> project, ElectionStore store)
    {
        project.WithEnvironment("ELECTION_STORE", store.Name);
        if (store.Folder is not null) project.WithEnvironment("LOCK_DIR", store.Folder);
        store.Quorum?.ApplyTo(project);
        foreach (var server in store.Servers)
        {
            project.WithReference(server).WaitFor(server);
        }

        return project;
    }

    private static ElectionStore AddFileStore(IDistributedApplicationBuilder builder)
    {
        var folder = TemporaryFolder.Add(builder, "locks");
        Console.WriteLine($"The file store keeps its leases in {folder}");
        return new ElectionStore("file", [], folder);
    }
}
