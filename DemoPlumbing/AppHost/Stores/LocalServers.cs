using AspireElection.AppHost.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>Runs Redis, PostgreSQL and etcd as processes from locally installed executables.</summary>
internal static class LocalServers
{
    /// <summary>
    /// Adds the locally installed servers as resources, provided that the selected store's server is among them.
    /// Otherwise adds nothing and returns what is missing.
    /// </summary>
    public static (IReadOnlyList<IResourceBuilder<IResourceWithConnectionString>>? Servers, string Missing)
        TryAddLocalServers(this IDistributedApplicationBuilder builder, string store, string reason)
    {
        if (!OperatingSystem.IsLinux()) return (null, "local servers are supported only on Linux");
        List<(string Name, string Program, int Port, LocalServer? Found)> servers =
            [
                ("redis", "redis-server", 6379, LocalServer.Redis(port: 0)),
                ("postgres", "postgres", 5432, LocalServer.Postgres(port: 0)),
            ];
        if (store == "etcd") servers.Add(("etcd", "etcd", 2379, LocalServer.Etcd(port: 0)));
        if (servers.Find(s => s.Name == store) is { Found: null, Program: var needed })
            return (null, DescribeMissing(needed));
        if (!LocalServer.CanRun()) return (
            null, "this machine has no working setpriv or flock (package util-linux), which local servers need");

        return (
            [
                .. servers.Where(s => s.Found is not null)
                    .Select(s =>
                        Add(builder, s.Found! with { Port = builder.FixedOrFreePort(s.Name, s.Port) }, reason)),
            ],
            "");
    }

    public static string DescribeMissing(string program) => $"this machine has no {program} (./run downloads it)";

    /// <summary>Adds the process of a server, with its endpoint, password and health check.</summary>
    public static IResourceBuilder<LocalServerResource> AddServerProcess(
        this IDistributedApplicationBuilder builder, LocalServer server, string command, string workingFolder)
    {
        var password = builder.AddParameter($"{server.Kind}-password", server.Password, secret: true);
        var check = $"{server.Kind}_answers";
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(
            check,
            _ => new ServerHealthCheck(server),
            failureStatus: null,
            tags: null,
            timeout: TimeSpan.FromSeconds(13)));
        return builder.AddResource(new LocalServerResource(server, command, workingFolder, password.Resource))
            .WithEndpoint(port: server.Port, scheme: "tcp", name: LocalServerResource.Endpoint, isProxied: false)
            .WithEnvironment(LocalServer.PasswordVariable, password)
            .WithHealthCheck(check);
    }

    private static IResourceBuilder<LocalServerResource> Add(
        IDistributedApplicationBuilder builder, LocalServer server, string reason)
    {
        Console.WriteLine($"{server.Kind}: {server.Executable.Path} on 127.0.0.1:{server.Port}, because {reason}");
        return builder.AddServerProcess(server, LocalServer.Command, LocalServer.WorkingFolder)
            .WithArgs(server.Arguments)
            .WithEnvironment(context =>
            {
                // The password is already set, as a parameter that the Aspire dashboard hides.
                foreach (var (name, value) in server.EnvironmentVariables)
                    context.EnvironmentVariables.TryAdd(name, value);
            });
    }
}
