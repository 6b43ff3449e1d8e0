using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>Runs Redis, PostgreSQL and etcd in containers if a working container engine is available.</summary>
internal static class ContainerServers
{
    private const string EngineSetting = "DcpPublisher:ContainerRuntime";

    /// <summary>Aspire's settings that select the container engine, in order of precedence.</summary>
    private static readonly string[] s_engineSettings =
        [EngineSetting, "ASPIRE_CONTAINER_RUNTIME", "DOTNET_ASPIRE_CONTAINER_RUNTIME"];

    /// <summary>
    /// Configures Aspire to use the first container engine that can run the containers, and adds etcd if it is the
    /// store. If no engine can, adds nothing and returns the reason.
    /// </summary>
    public static async Task<(IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>>? Servers, string Reason)>
        TryUseContainersAsync(
            this IDistributedApplicationBuilder builder,
            string store,
            IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>> containers)
    {
        var servers = containers.ToList();
        if (store == "etcd") servers.Add(builder.AddEtcdContainer());
        var probes = servers.ConvertAll(GetProbeArguments);

        var configuredEngine = s_engineSettings.Select(name => builder.Configuration[name])
            .FirstOrDefault(engine => !string.IsNullOrEmpty(engine));
        string[] names = configuredEngine is null ? ["docker", "podman"] : [configuredEngine];
        var problems = new List<string>();
        foreach (var engine in names.Select(name => new ContainerEngine(name)))
        {
            if (await engine.ProbeAsync(probes, Console.Out) is not { } problem)
            {
                builder.Configuration[EngineSetting] = engine.Name;
                return (servers, $"{engine.Name} is available");
            }

            if (engine.IsInstalled || configuredEngine is not null) problems.Add(problem);
        }

        builder.RemoveServers(servers.Except(containers));
        return (null, problems.Count == 0 ? "no container engine is installed" : string.Join("; ", problems));
    }

    /// <summary>
    /// Returns the server's container image and the arguments that print its version. The etcd image has no entry
    /// point, so its arguments include the executable.
    /// </summary>
    private static string[] GetProbeArguments(IResourceBuilder<IResourceWithConnectionString> server)
    {
        var image = server.Resource.TryGetContainerImageName(out var name) ? name : "";
        return server.Resource is EtcdContainer ? [image, EtcdContainer.Program, "--version"] : [image, "--version"];
    }
}
