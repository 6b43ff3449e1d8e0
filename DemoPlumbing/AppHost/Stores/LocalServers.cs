using System.Net;
using System.Net.Sockets;
using AspireElection.AppHost.Servers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.AppHost;

/// <summary>A server that runs as a process on loopback, and starts without data.</summary>
internal sealed class LocalServerResource(string name, string command, LocalServer server, ParameterResource password)
    : ExecutableResource(name, command, LocalServer.WorkingFolder), IResourceWithConnectionString
{
    private EndpointReferenceExpression Host => this.GetEndpoint("server").Property(EndpointProperty.Host);

    public ReferenceExpression ConnectionStringExpression
    {
        get
        {
            var expression = new ReferenceExpressionBuilder();
            foreach (var part in server.GetConnectionStringParts(Host, password))
            {
                if (part is string text)
                    expression.AppendLiteral(text);
                else
                    expression.AppendValueProvider(part);
            }

            return expression.Build();
        }
    }
}

/// <summary>Runs Redis, PostgreSQL and etcd from locally installed executables.</summary>
internal static class LocalServers
{
    public static IResourceBuilder<IResourceWithConnectionString> AddLocalRedis(
        this IDistributedApplicationBuilder builder, string name) => builder.AddInstalled(name, "redis", 6379);

    public static IResourceBuilder<IResourceWithConnectionString> AddLocalPostgres(
        this IDistributedApplicationBuilder builder, string name) => builder.AddInstalled(name, "postgres", 5432);

    public static IResourceBuilder<IResourceWithConnectionString> AddLocalEtcd(
        this IDistributedApplicationBuilder builder, string name) => builder.AddInstalled(name, "etcd", 2379);

    /// <summary>Describes a server, or returns null if it is not installed.</summary>
    public static LocalServer? Find(string kind) => LocalServer.Find(kind, ProgramOf(kind), port: 0);

    /// <summary>Returns why a server cannot run as a local process, or null if it can.</summary>
    public static string? FindProblem(string kind)
    {
        if (!OperatingSystem.IsLinux()) return "local servers are supported only on Linux";
        if (Find(kind) is null) return DescribeMissing(kind);
        return LocalServer.CanRun()
            ? null
            : "this machine has no working setpriv or flock (package util-linux), which local servers need";
    }

    public static string DescribeMissing(string kind) => $"this machine has no {ProgramOf(kind)} (./run downloads it)";

    /// <summary>Adds the process of a server, with its password, its endpoint and a health check.</summary>
    public static IResourceBuilder<LocalServerResource> AddServerProcess(
        this IDistributedApplicationBuilder builder, string name, string command, LocalServer server)
    {
        var password = builder.AddSecret($"{name}-password", server.Password);
        var process = builder.AddResource(new LocalServerResource(name, command, server, password.Resource))
            .WithEnvironment(LocalServer.PasswordVariable, password)
            .WithEndpoint(server.Port, server.Port, server.Kind == "etcd" ? "http" : "tcp", "server", isProxied: false)
            .WithEndpoint("server", endpoint => endpoint.TargetHost = "127.0.0.1")
            .WithIconName("Database");
        if (server.Kind == "etcd")
            return process.WithHttpHealthCheck("/health", endpointName: "server");

        builder.Services.AddHealthChecks().AddAsyncCheck($"{name}_check", token => CheckPortAsync(server.Port, token));
        return process.WithHealthCheck($"{name}_check");
    }

    private static IResourceBuilder<LocalServerResource> AddInstalled(
        this IDistributedApplicationBuilder builder, string name, string kind, int preferredPort)
    {
        var installed = Find(kind) ?? throw new DistributedApplicationException($"{name}: {DescribeMissing(kind)}");
        var server = installed with { Port = builder.FixedOrFreePort(name, preferredPort) };
        var process = builder.AddServerProcess(name, LocalServer.Command, server).WithArgs(server.Arguments);
        foreach (var variable in server.EnvironmentVariables.Where(each => each.Key != LocalServer.PasswordVariable))
            process.WithEnvironment(variable.Key, variable.Value);

        return process;
    }

    /// <summary>Keeps trying, because Aspire would repeat a failed check only seconds later.</summary>
    private static async Task<HealthCheckResult> CheckPortAsync(int port, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
                return HealthCheckResult.Healthy();
            }
            catch (SocketException) when (attempt < 100)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), cancellationToken);
            }
        }
    }

    private static string ProgramOf(string kind) => kind == "redis" ? "redis-server" : kind;
}
