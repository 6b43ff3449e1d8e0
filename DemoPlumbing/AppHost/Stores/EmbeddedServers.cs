using System.Data.Common;
using System.Diagnostics;
using System.Reflection;
using AspireElection.AppHost.Servers;

namespace AspireElection.AppHost;

/// <summary>Replaces Redis with Garnet and PostgreSQL with SQLite. Both come from packages.</summary>
internal static class EmbeddedServers
{
    /// <summary>The path of the Garnet project's assembly. The build records it, and a test overrides it.</summary>
    private const string AssemblyKey = "GarnetAssembly";

    /// <summary>The trial takes about a second, but a virus scanner can delay the first start of a program.</summary>
    private static readonly TimeSpan s_trialTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Replaces each Redis container with Garnet, or returns why it cannot.</summary>
    public static async Task<string?> TryUseGarnetAsync(
        this IDistributedApplicationBuilder builder, IReadOnlyList<IResourceWithConnectionString> containers)
    {
        if (containers.Count == 0)
            return "AppHost.cs declares no Redis server";

        var assembly = builder.Configuration[AssemblyKey] ?? typeof(EmbeddedServers).Assembly
            .GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == AssemblyKey).Value!;
        var server = new LocalServer
        {
            Kind = "redis",
            Executable = new ServerExecutable(assembly),
            Folder = AppContext.BaseDirectory,
            Port = LoopbackPort.Free(),
        };

        // The store cannot be changed once Aspire has started, so a trial must show beforehand that Garnet works.
        var trial = new ProcessStartInfo("dotnet", [assembly, $"{server.Port}", "--check"]);
        trial.Environment[LocalServer.PasswordVariable] = server.Password;
        if ((await CommandResult.RunAsync("Garnet", trial, s_trialTimeout)).Problem is { } problem)
            return problem;

        foreach (var container in containers)
        {
            var garnet = await builder.AdoptSettingsAsync(container, server);
            builder.Substitute(container, garnet, "dotnet", garnet.Folder).WithArgs(assembly, $"{garnet.Port}");
        }

        return null;
    }

    /// <summary>Returns the connection string of a SQLite database that is deleted when the AppHost exits.</summary>
    public static string AddSqlite(this IDistributedApplicationBuilder builder) => new DbConnectionStringBuilder
    {
        ["Data Source"] = Path.Combine(TemporaryFolder.Add(builder, "sqlite"), "products.db"),
    }.ConnectionString;
}
