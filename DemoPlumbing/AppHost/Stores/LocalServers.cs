using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>Runs Redis, PostgreSQL and etcd as processes from locally installed executables.</summary>
internal static class LocalServers
{
    /// <summary>Returns why a store's server cannot run as a local process, or null if it can.</summary>
    public static string? FindProblem(string store)
    {
        if (!OperatingSystem.IsLinux()) return "local servers are supported only on Linux";
        if (ServerExecutable.Find(ProgramOf(store)) is null) return DescribeMissing(store);
        return LocalServer.CanRun()
            ? null
            : "this machine has no working setpriv or flock (package util-linux), which local servers need";
    }

    /// <summary>Replaces a container with the locally installed server, or returns why it cannot.</summary>
    public static async Task<string?> TryUseLocalServerAsync(
        this IDistributedApplicationBuilder builder, IResourceWithConnectionString container, string reason)
    {
        var kind = DeclaredTopology.KindOf(container)!;
        if (LocalServer.Find(kind, ProgramOf(kind), port: 0) is not { } installed)
            return DescribeMissing(kind);

        var server = await builder.AdoptSettingsAsync(container, installed);
        Console.WriteLine($"{container.Name}: {server.Executable.Path} on 127.0.0.1:{server.Port}, because {reason}");
        builder.Substitute(container, server, LocalServer.Command, LocalServer.WorkingFolder)
            .WithArgs(server.Arguments)
            .WithEnvironment(context =>
            {
                // The password is already set, as a parameter that the Aspire dashboard hides.
                foreach (var (name, value) in server.EnvironmentVariables)
                    context.EnvironmentVariables.TryAdd(name, value);
            });
        return null;
    }

    private static string ProgramOf(string kind) => kind == "redis" ? "redis-server" : kind;

    private static string DescribeMissing(string kind) => $"this machine has no {ProgramOf(kind)} (./run downloads it)";
}
