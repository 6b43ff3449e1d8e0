namespace AspireElection.AppHost.Publishing;

/// <summary>
/// Adds the server or volume that the store needs in a deployment, and configures the containers to use it.
/// </summary>
internal static class PublishedStore
{
    /// <summary>
    /// The home folder of the images' non-root user, where data volumes are mounted. A new volume gets the owner of its
    /// mount point. In any other folder the owner would be root, and the user could not write to the volume.
    /// </summary>
    private const string Home = "/home/app";

    /// <summary>
    /// Adds the store's server, unless it is declared, and returns an action that configures a container for the store.
    /// </summary>
    public static Action<IResourceBuilder<ContainerResource>> AddPublishedStore(
        this IDistributedApplicationBuilder builder,
        DeclaredTopology declared,
        string store,
        IReadOnlyList<IResourceBuilder<ContainerResource>> workers) => store switch
        {
            "redis" => container => container.WithServer(declared.FindConnections()[store]),
            "postgres" => container => container.WithServer(declared.FindConnections()[store]).WithoutKerberos(),
            "etcd" => UseEtcd(builder),
            "file" => container => container.WithVolume("election", Home).WithEnvironment("LOCK_DIR", Home),
            "quorum" => UseQuorum(builder, workers),
            _ => throw new InvalidOperationException($"Unknown store '{store}'."),
        };

    /// <summary>The .NET images have no Kerberos library, and Npgsql's attempt to load it prints an error.</summary>
    public static IResourceBuilder<T> WithoutKerberos<T>(this IResourceBuilder<T> resource)
        where T : IResourceWithEnvironment => resource.WithEnvironment("PGGSSENCMODE", "disable");

    /// <summary>
    /// Makes Redis sync every write to disk. If Redis lost a lease in a restart, it would grant that lease a second
    /// time.
    /// </summary>
    public static IResourceBuilder<RedisResource> WithDurableWrites(this IResourceBuilder<RedisResource> redis) =>
        redis
            // Aspire starts Redis through a shell, so the last argument is the whole Redis command line.
            .WithArgs(context => context.Args[^1] = $"{context.Args[^1]} --appendonly yes --appendfsync always");

    private static Action<IResourceBuilder<ContainerResource>> UseEtcd(IDistributedApplicationBuilder builder)
    {
        var etcd = builder.AddEtcdContainer().WithDataVolume();
        return container => container.WithServer(etcd.Resource);
    }

    /// <summary>
    /// Adds a data volume to etcd, as Aspire does for Redis and PostgreSQL, and makes etcd advertise its endpoint's
    /// address to clients instead of the container's loopback address.
    /// </summary>
    private static IResourceBuilder<EtcdContainer> WithDataVolume(this IResourceBuilder<EtcdContainer> etcd) => etcd
        .WithVolume("etcd-data", "/etcd-data")
        .WithArgs(context =>
        {
            context.Args[context.Args.IndexOf("--advertise-client-urls") + 1] =
                etcd.GetEndpoint(EtcdContainer.Endpoint);
            context.Args.Add("--data-dir");
            context.Args.Add("/etcd-data");
        });

    /// <summary>
    /// Configures the workers as the peers of the quorum store. Each persists its votes in a separate volume, and all
    /// get the peer list and the cluster key.
    /// </summary>
    private static Action<IResourceBuilder<ContainerResource>> UseQuorum(
        IDistributedApplicationBuilder builder, IReadOnlyList<IResourceBuilder<ContainerResource>> workers)
    {
        var key = builder.AddParameter(
            "cluster-key", new GenerateParameterDefault { MinLength = 32, Special = false }, secret: true);
        var peers = new ReferenceExpressionBuilder();
        foreach (var worker in workers)
        {
            var name = worker.Resource.Name;
            var http = worker.GetEndpoint(PublishedTopology.Http);
            if (worker != workers[0]) peers.AppendLiteral(",");
            // Use the container's port, not a proxy's, because a peer listens on the port in its own entry of the peer
            // list.
            peers.Append(
                $"{name}=http://{http.Property(EndpointProperty.Host)}:{http.Property(EndpointProperty.TargetPort)}");
            worker.WithVolume($"{name}-data", Home).WithEnvironment("DATA_DIR", Home);
        }

        var list = peers.Build();
        return container => container.WithEnvironment("PEERS", list).WithEnvironment("ELECTION_CLUSTER_KEY", key);
    }
}
