using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>Where a server runs.</summary>
internal enum Runs
{
    Nowhere,
    InContainer,
    Locally,
    Embedded,
}

/// <summary>The store that the workers use on this machine, and where each server runs.</summary>
internal sealed record Machine(
    string Store, Runs Redis = Runs.Nowhere, Runs Postgres = Runs.Nowhere, Runs Etcd = Runs.Nowhere);

/// <summary>Chooses the first that works: containers, local servers, embedded servers, or the file store.</summary>
internal static class MachineProbe
{
    private const string EngineSetting = "DcpPublisher:ContainerRuntime";

    /// <summary>Aspire's settings that select the container engine, in order of precedence.</summary>
    private static readonly string[] s_engineSettings =
        [EngineSetting, "ASPIRE_CONTAINER_RUNTIME", "DOTNET_ASPIRE_CONTAINER_RUNTIME"];

    /// <summary>Each server's image, which must be Aspire's default, and the arguments that make it exit.</summary>
    private static readonly Dictionary<string, string[]> s_trials = new()
    {
        ["redis"] = ["docker.io/library/redis:8.10", "--version"],
        ["postgres"] = ["docker.io/library/postgres:18.6", "--version"],
        ["etcd"] = [$"{EtcdContainer.Image}:{EtcdContainer.Tag}", EtcdContainer.Program, "--version"],
    };

    /// <summary>Prints each choice with its reason. A deployment always uses containers.</summary>
    /// <exception cref="DistributedApplicationException">The flags require what this machine cannot run.</exception>
    public static async Task<Machine> ProbeMachineAsync(this IDistributedApplicationBuilder builder, DemoFlags flags)
    {
        var isPublishing = builder.ExecutionContext.IsPublishMode;
        if (flags.Store is "file" or "quorum")
        {
            return !isPublishing ? new(flags.Store) : throw new DistributedApplicationException(
                $"--store {flags.Store} cannot be published, because a project has neither volumes nor named " +
                "replicas; use redis, postgres or etcd");
        }

        var containers = new Machine(flags.Store, Runs.InContainer, Runs.InContainer, Runs.InContainer);
        if (isPublishing)
            return containers;

        Console.WriteLine("waiting: for trial runs of the servers");
        string[] servers = [.. s_trials.Keys.Where(server => server != "etcd" || flags.Store == "etcd")];
        var reason = $"--servers {flags.Servers} was specified";
        if (flags.Servers is "auto" or "containers")
        {
            if (await builder.TrySelectEngineAsync(servers) is not { } problem)
                return containers;

            reason = flags.Servers == "auto" ? problem : throw new DistributedApplicationException(
                $"--servers containers: {problem}. Start or fix the container engine, or omit --servers");
        }

        if (flags.Servers is "auto" or "local")
        {
            if (LocalServers.FindProblem(flags.Store) is not { } problem)
                return await builder.UseLocalServersAsync(flags, reason);

            reason = flags.Servers == "auto"
                ? $"{reason}, and {problem}"
                : throw new DistributedApplicationException($"--servers local: {problem}");
        }

        return await builder.UseEmbeddedServersAsync(flags.Store, reason);
    }

    /// <summary>Configures Aspire with the first engine that can run the servers, or returns why none can.</summary>
    private static async Task<string?> TrySelectEngineAsync(
        this IDistributedApplicationBuilder builder, string[] servers)
    {
        var configured = s_engineSettings.Select(name => builder.Configuration[name])
            .FirstOrDefault(engine => !string.IsNullOrEmpty(engine));
        string[] names = configured is null ? ["docker", "podman"] : [configured];
        var problems = new List<string>();
        foreach (var engine in names.Select(name => new ContainerEngine(name)))
        {
            if (await engine.ProbeAsync([.. servers.Select(s => s_trials[s])], Console.Out) is not { } problem)
            {
                builder.Configuration[EngineSetting] = engine.Name;
                foreach (var server in servers)
                    Console.WriteLine($"{server}: runs in a container, because {engine.Name} is available");
                return null;
            }

            if (engine.IsInstalled || configured is not null) problems.Add(problem);
        }

        return problems.Count == 0 ? "no container engine is installed" : string.Join("; ", problems);
    }

    private static async Task<Machine> UseLocalServersAsync(
        this IDistributedApplicationBuilder builder, DemoFlags flags, string reason)
    {
        var redis = await ChooseAsync("redis", substitute: "Garnet");
        var postgres = await ChooseAsync("postgres", substitute: "SQLite");
        return new(flags.Store, redis, postgres, flags.Store == "etcd" ? await ChooseAsync("etcd") : Runs.Nowhere);

        // The jobs need a cache and a database, whichever server holds the election.
        async Task<Runs> ChooseAsync(string server, string? substitute = null)
        {
            if (LocalServers.Find(server) is { } installed)
            {
                Console.WriteLine($"{server}: runs {installed.Executable.Path}, because {reason}");
                return Runs.Locally;
            }

            var canEmbed = flags.Servers == "auto" && (server != "redis" || await builder.TryGarnetAsync() is null);
            var outcome = canEmbed ? $"using the embedded {substitute} instead" : "jobs that need it are skipped";
            Console.WriteLine($"{server}: not started, because {LocalServers.DescribeMissing(server)}; {outcome}");
            return canEmbed ? Runs.Embedded : Runs.Nowhere;
        }
    }

    private static async Task<Machine> UseEmbeddedServersAsync(
        this IDistributedApplicationBuilder builder, string store, string reason)
    {
        if (await builder.TryGarnetAsync() is { } problem)
        {
            Console.WriteLine($"{store}: not started, because {reason}, and {problem}; using the file store instead");
            return new("file");
        }

        Console.WriteLine(
            $"{store}: the workers use the embedded Garnet as their Redis store and SQLite as their database, " +
            $"because {reason}");
        return new("redis", Runs.Embedded, Runs.Embedded);
    }
}
