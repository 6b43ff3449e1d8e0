namespace AspireElection.AppHost;

/// <summary>The lease store that the AppHost selected.</summary>
/// <param name="Name">The store's name, as in the workers' <c>--store</c>.</param>
/// <param name="Folder">The folder of the file store, or null for any other store.</param>
internal sealed record ElectionStore(string Name, string? Folder = null)
{
    /// <summary>The replicas that form the quorum store, or null for any other store.</summary>
    public QuorumPeers? Quorum { get; init; }

    /// <summary>The connection string of the SQLite database that replaces PostgreSQL, or null.</summary>
    public string? Sqlite { get; init; }
}

/// <summary>
/// Chooses the first that works on this machine: containers, local servers, embedded servers, or the file store.
/// </summary>
internal static class ElectionStoreExtensions
{
    public static async Task<ElectionStore> ChooseStoreAsync(
        this IDistributedApplicationBuilder builder, TopologyOptions options, DeclaredTopology declared)
    {
        if (options.Store == "etcd") builder.AddEtcdContainer();
        var reason = $"--servers {options.Servers} was specified";
        if (options is { Store: not ("file" or "quorum"), Servers: "auto" or "containers" })
        {
            (var canRun, reason) = await builder.TryUseContainersAsync(declared.Containers);
            if (canRun)
            {
                foreach (var server in declared.Containers)
                    Console.WriteLine($"{server.Name}: runs in a container, because {reason}");
                return new ElectionStore(options.Store);
            }

            if (options.Servers == "containers")
                throw new DistributedApplicationException(
                    $"--servers containers: {reason}. Start or fix the container engine, or omit --servers");
        }

        var store = options switch
        {
            { Store: "file" } => AddFileStore(builder),
            { Store: "quorum" } => new("quorum")
            {
                Quorum = QuorumPeers.Add(builder, declared.Worker.Resource.Name, options.Replicas),
            },
            { Servers: "embedded" } => await AddEmbeddedStoreAsync(builder, declared, options.Store, reason),
            _ => await AddLocalStoreAsync(builder, declared, options, reason),
        };
        builder.RemoveUnreplacedServers(declared);
        foreach (var container in builder.Resources.Where(resource => resource.IsContainer()))
            Console.WriteLine($"{container.Name}: has no substitute, so it starts only if a container engine works");
        return store;
    }

    public static IResourceBuilder<DotnetProjectResource> WithStore(
        this IResourceBuilder<DotnetProjectResource> project, ElectionStore store, DeclaredTopology declared)
    {
        project.WithEnvironment("ELECTION_STORE", store.Name);
        if (store.Folder is not null) project.WithEnvironment("LOCK_DIR", store.Folder);
        store.Quorum?.ApplyTo(project);
        foreach (var (kind, server) in declared.FindConnections())
        {
            project.WithServer(server);
            var isAwaited = project.Resource.Annotations.OfType<WaitAnnotation>().Any(wait => wait.Resource == server);
            if (kind == store.Name && !isAwaited)
                project.WaitFor(project.ApplicationBuilder.CreateResourceBuilder(server));
        }

        return project;
    }

    /// <summary>Passes a connection string under the name that the demo's settings read, unless that is set.</summary>
    public static IResourceBuilder<T> WithServer<T>(
        this IResourceBuilder<T> resource, IResourceWithConnectionString server)
        where T : IResourceWithEnvironment => resource.WithEnvironment(context => context.EnvironmentVariables.TryAdd(
            $"ConnectionStrings__{DeclaredTopology.KindOf(server)}", server.ConnectionStringExpression));

    private static async Task<ElectionStore> AddLocalStoreAsync(
        IDistributedApplicationBuilder builder, DeclaredTopology declared, TopologyOptions options, string reason)
    {
        var mayEmbed = options.Servers == "auto";
        if (LocalServers.FindProblem(options.Store) is { } problem)
        {
            return mayEmbed
                ? await AddEmbeddedStoreAsync(builder, declared, options.Store, $"{reason}, and {problem}")
                : throw new DistributedApplicationException($"--servers local: {problem}");
        }

        var store = new ElectionStore(options.Store);
        foreach (var server in declared.Containers)
        {
            if (await builder.TryUseLocalServerAsync(server, reason) is not { } missing)
                continue;

            // The jobs need a cache and a database, whichever server holds the election.
            var outcome = "jobs that need it are skipped";
            if (mayEmbed && server is PostgresServerResource)
            {
                store = store with { Sqlite = store.Sqlite ?? builder.AddSqlite() };
                outcome = "using the embedded SQLite instead";
            }
            else if (mayEmbed && await builder.TryUseGarnetAsync([server]) is null)
            {
                outcome = "using the embedded Garnet instead";
            }

            Console.WriteLine($"{server.Name}: not started, because {missing}; {outcome}");
        }

        return store;
    }

    private static async Task<ElectionStore> AddEmbeddedStoreAsync(
        IDistributedApplicationBuilder builder, DeclaredTopology declared, string requested, string reason)
    {
        if (await builder.TryUseGarnetAsync([.. declared.Containers.OfType<RedisResource>()]) is { } problem)
        {
            Console.WriteLine(
                $"{requested}: not started, because {reason}, and {problem}; using the file store instead");
            return AddFileStore(builder);
        }

        Console.WriteLine(
            $"{requested}: the workers use the embedded Garnet as their Redis store and SQLite as their database, " +
            $"because {reason}");
        return new ElectionStore("redis") { Sqlite = builder.AddSqlite() };
    }

    private static ElectionStore AddFileStore(IDistributedApplicationBuilder builder)
    {
        var folder = TemporaryFolder.Add(builder, "locks");
        Console.WriteLine($"The file store keeps its leases in {folder}");
        return new ElectionStore("file", folder);
    }
}
