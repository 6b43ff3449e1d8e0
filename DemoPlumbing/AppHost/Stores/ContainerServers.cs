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
    /// Configures Aspire to use the first container engine that can run the servers. Returns whether one can, and
    /// the reason.
    /// </summary>
    public static async Task<(bool CanRun, string Reason)> TryUseContainersAsync(
        this IDistributedApplicationBuilder builder, IEnumerable<IResource> servers)
    {
        var probes = servers.Select(GetProbeArguments).ToList();
        var configuredEngine = s_engineSettings.Select(name => builder.Configuration[name])
            .FirstOrDefault(engine => !string.IsNullOrEmpty(engine));
        string[] names = configuredEngine is null ? ["docker", "podman"] : [configuredEngine];
        var problems = new List<string>();
        foreach (var engine in names.Select(name => new ContainerEngine(name)))
        {
            if (await engine.ProbeAsync(probes, Console.Out) is not { } problem)
            {
                builder.Configuration[EngineSetting] = engine.Name;
                return (true, $"{engine.Name} is available");
            }

            if (engine.IsInstalled || configuredEngine is not null) problems.Add(problem);
        }

        return (false, problems.Count == 0 ? "no container engine is installed" : string.Join("; ", problems));
    }

    /// <summary>
    /// Returns the server's container image and the arguments that print its version. The etcd image has no entry
    /// point, so its arguments include the executable.
    /// </summary>
    private static string[] GetProbeArguments(IResource server)
    {
        var image = server.TryGetContainerImageName(out var name) ? name : "";
        return server is EtcdContainer ? [image, EtcdContainer.Program, "--version"] : [image, "--version"];
    }
}
