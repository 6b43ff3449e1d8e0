namespace AspireElection.AppHost;

/// <summary>The lease store that the AppHost selected, and the servers that are passed to the workers.</summary>
/// <param name="Name">The store's name, as in the workers' <c>--store</c>.</param>
/// <param name="Servers">
/// The servers that run, in containers or as processes. Empty for the file store and the quorum store.
/// </param>
/// <param name="Folder">The folder of the file store, or null for any other store.</param>
internal sealed record ElectionStore(
    string Name, IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>> Servers, string? Folder)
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
        this IDistributedApplicationBuilder builder,
        TopologyOptions options,
        IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>> containers)
    {
        var reason = $"--servers {options.Servers} was specified";
        if (options is { Store: not ("file" or "quorum"), Servers: "auto" or "containers" })
        {
            (var running, reason) = await builder.TryUseContainersAsync(options.Store, containers);
            if (running is not null)
            {
                foreach (var server in running) Console.WriteLine(
                    $"{server.Resource.Name}: runs in a container, because {reason}");
                return new ElectionStore(options.Store, running, Folder: null);
            }

            if (options.Servers == "containers")
                throw new DistributedApplicationException(
                    $"--servers containers: {reason}. Start or fix the container engine, or omit --servers");
        }

        builder.RemoveServers(containers);
        return options switch
        {
            { Store: "file" } => AddFileStore(builder),
            { Store: "quorum" } => new("quorum", [], Folder: null)
            {
                Quorum = QuorumPeers.Add(builder, options.Replicas),
            },
            { Servers: "embedded" } => await AddEmbeddedStoreAsync(builder, options.Store, reason),
            _ => await AddLocalStoreAsync(builder, options, reason),
        };
    }

    public static IResourceBuilder<ProjectResource> WithStore(
        this IResourceBuilder<ProjectResource> project, ElectionStore store)
    {
        project.WithEnvironment("ELECTION_STORE", store.Name);
        if (store.Folder is not null) project.WithEnvironment("LOCK_DIR", store.Folder);
        store.Quorum?.ApplyTo(project);
        var awaited = project.Resource.Annotations.OfType<WaitAnnotation>().Select(wait => wait.Resource).ToList();
        foreach (var server in store.Servers.ExceptBy(awaited, s => s.Resource))
            project.WithReference(server).WaitFor(server);
        return project;
    }

    private static async Task<ElectionStore> AddLocalStoreAsync(
        IDistributedApplicationBuilder builder, TopologyOptions options, string reason)
    {
        var mayEmbed = options.Servers == "auto";
        var (servers, missing) = builder.TryAddLocalServers(options.Store, reason);
        if (servers is null)
        {
            return mayEmbed
                ? await AddEmbeddedStoreAsync(builder, options.Store, $"{reason}, and {missing}")
                : throw new DistributedApplicationException($"--servers local: {missing}");
        }

        // The jobs need a cache and a database, whichever server holds the election.
        var store = new ElectionStore(options.Store, servers, Folder: null);
        if (servers.All(server => server.Resource.Name != "redis"))
        {
            var garnet = mayEmbed ? (await builder.TryAddGarnetAsync()).Server : null;
            if (garnet is not null) store = store with { Servers = [.. servers, garnet] };
            ReportMissing("redis", "redis-server", garnet is null ? null : "Garnet");
        }

        if (servers.All(server => server.Resource.Name != "postgres"))
        {
            if (mayEmbed) store = store with { Sqlite = builder.AddSqlite() };
            ReportMissing("postgres", "postgres", mayEmbed ? "SQLite" : null);
        }

        return store;

        static void ReportMissing(string name, string program, string? replacement) => Console.WriteLine(
            $"{name}: not started, because {LocalServers.DescribeMissing(program)}; " +
            (replacement is null ? "jobs that need it are skipped" : $"using the embedded {replacement} instead"));
    }

    private static async Task<ElectionStore> AddEmbeddedStoreAsync(
        IDistributedApplicationBuilder builder, string requested, string reason)
    {
        var (garnet, problem) = await builder.TryAddGarnetAsync();
        if (garnet is null)
        {
            Console.WriteLine(
                $"{requested}: not started, because {reason}, and {problem}; using the file store instead");
            return AddFileStore(builder);
        }

        Console.WriteLine(
            $"{requested}: the workers use the embedded Garnet as their Redis store and SQLite as their database, " +
            $"because {reason}");
        return new ElectionStore("redis", [garnet], Folder: null) { Sqlite = builder.AddSqlite() };
    }

    private static ElectionStore AddFileStore(IDistributedApplicationBuilder builder)
    {
        var folder = TemporaryFolder.Add(builder, "locks");
        Console.WriteLine($"The file store keeps its leases in {folder}");
        return new ElectionStore("file", [], folder);
    }
}
