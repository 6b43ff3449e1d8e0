using System.Data.Common;
using System.Diagnostics;
using System.Reflection;
using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>Adds Garnet, which is compatible with Redis, and SQLite. Both come from packages.</summary>
internal static class EmbeddedServers
{
    /// <summary>The path of the Garnet project's assembly. The build records it, and a test overrides it.</summary>
    private const string AssemblyKey = "GarnetAssembly";

    /// <summary>The trial takes about a second, but a virus scanner can delay the first start of a program.</summary>
    private static readonly TimeSpan s_trialTimeout = TimeSpan.FromMinutes(1);

    public static IResourceBuilder<IResourceWithConnectionString> AddGarnet(
        this IDistributedApplicationBuilder builder, string name)
    {
        var server = builder.DescribeGarnet(builder.FixedOrFreePort(name, 6379));
        return builder.AddServerProcess(name, "dotnet", server).WithArgs(server.Executable.Path, $"{server.Port}");
    }

    /// <summary>Adds a database that is deleted when the AppHost exits.</summary>
    public static IResourceBuilder<IResourceWithConnectionString> AddSqlite(
        this IDistributedApplicationBuilder builder, string name)
    {
        var file = Path.Combine(TemporaryFolder.Add(builder, "sqlite"), "products.db");
        var settings = new DbConnectionStringBuilder { ["Data Source"] = file };
        return builder.AddConnectionString(name, ReferenceExpression.Create($"{settings.ConnectionString}"));
    }

    /// <summary>Returns why Garnet cannot run on this machine, or null if it can.</summary>
    public static async Task<string?> TryGarnetAsync(this IDistributedApplicationBuilder builder)
    {
        var server = builder.DescribeGarnet(LoopbackPort.Free());
        var trial = new ProcessStartInfo("dotnet", [server.Executable.Path, $"{server.Port}", "--check"]);
        trial.Environment[LocalServer.PasswordVariable] = server.Password;
        return (await CommandResult.RunAsync("Garnet", trial, s_trialTimeout)).Problem;
    }

    private static LocalServer DescribeGarnet(this IDistributedApplicationBuilder builder, int port) => new()
    {
        Kind = "redis",
        Executable = new(builder.Configuration[AssemblyKey] ?? typeof(EmbeddedServers).Assembly
            .GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == AssemblyKey).Value!),
        Folder = AppContext.BaseDirectory,
        Port = port,
    };
}
