using System.Diagnostics;
using System.Text.Json.Nodes;
using AspireElection.Tests.Packages;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Deployment;

/// <summary>Follows the guide's steps to copy the demo without its plumbing, and runs the copy.</summary>
[Collection(SdkCommands.Name)]
public sealed class PlainApplicationTests : IDisposable
{
    private readonly LockFolder _copy = new();

    public void Dispose() => _copy.Dispose();

    [Fact]
    public async Task Without_the_plumbing_the_projects_elect_migrate_and_warm_the_cache_on_either_store()
    {
        string[] folders = ["AppHost", "Workers", "Dashboard", "ServiceDefaults", "Election"];
        await Command.SucceedAsync(
            "cp", ["-r", .. folders, .. Directory.GetFiles(SourceFolder.Root, "Directory.*"), _copy.Path]);
        RemovePlumbing("AppHost", "AppHost.cs");
        RemovePlumbing("Workers", "Program.cs");
        RemovePlumbing("Dashboard", "Program.cs");
        await BuildWithoutInternalsAsync();

        var manifest = $"{_copy.Path}/manifest.json";
        await Command.SucceedAsync(
            "dotnet",
            [AssemblyOf("AppHost"), "--operation", "publish", "--publisher", "manifest", "--output-path", manifest]);
        var variables = JsonNode.Parse(await File.ReadAllTextAsync(manifest))!["resources"]!["worker"]!["env"]!;
        Assert.NotNull(variables["ConnectionStrings__redis"]);
        Assert.NotNull(variables["ConnectionStrings__postgres"]);
        await RunAsync("redis");
        await RunAsync("postgres", "ELECTION_STORE=postgres");
    }

    /// <summary>Compiles the library as for a package. MinVer would need the Git history.</summary>
    private async Task BuildWithoutInternalsAsync()
    {
        await Command.SucceedAsync(
            "dotnet", ["build", $"{_copy.Path}/AppHost", "-p:_IsPacking=true", "-p:MinVerSkip=true", "-v", "q"]);

        using var core = File.OpenRead($"{_copy.Path}/artifacts/bin/Core/debug/AspireElection.Core.dll");
        Assert.DoesNotContain("Workers", FriendAssemblies.Read(core));
    }

    private async Task RunAsync(string store, params string[] settings)
    {
        await using var redis = new RedisServer();
        await using var postgres = new PostgresServer();
        await Task.WhenAll(redis.StartAsync(), postgres.StartAsync());
        await using var processes = new WorkerProcesses();
        using var http = new HttpClient();

        var first = await StartAsync("Workers", "first");
        var term = await UntilCachedAsync(first, after: 0);
        var second = await StartAsync("Workers", "successor");
        var page = await StartAsync("Dashboard", "page");
        processes[0].Stop();

        await UntilCachedAsync(second, after: term);
        string[] shown = ["successor", "cache-warming", "alerts", "replica-watcher", store];
        await UntilAsync(async () => shown.All((await http.GetStringAsync(page)).Contains), "the page shows the work");

        async Task<string> StartAsync(string project, string node)
        {
            var address = $"http://127.0.0.1:{FreePorts.Next()}";
            var process = new WorkerProcess(
                new ProcessStartInfo("dotnet", [AssemblyOf(project)]) { WorkingDirectory = $"{_copy.Path}/{project}" },
                [
                    $"ConnectionStrings__redis={redis.ConnectionString}",
                    $"ConnectionStrings__postgres={postgres.ConnectionString}",
                    $"ASPNETCORE_URLS={address}",
                    $"AspireElection__NodeId={node}",
                    $"ASPNETCORE_ENVIRONMENT={(project == "Dashboard" ? "Development" : "Production")}",
                    .. settings,
                ]);
            processes.Add(process);
            await UntilAsync(
                () => Task.FromResult(process.Output.Any(line => line.Contains("Now listening"))), $"{node} listens");
            return address;
        }

        async Task<long> UntilCachedAsync(string worker, long after)
        {
            long cachedBy = 0;
            await UntilAsync(
                async () =>
                {
                    var response = JsonNode.Parse(await http.GetStringAsync($"{worker}/products"))!;
                    Assert.Equal(4, response["products"]!.AsArray().Count);
                    cachedBy = (long)response["term"]!;
                    return cachedBy > after;
                },
                "a new leader has cached the products");
            return cachedBy;
        }

        Task UntilAsync(Func<Task<bool>> condition, string description) =>
            Wait.UntilAsync(condition, description, processes.GetOutput, WorkerProcess.StartTimeout);
    }

    private void RemovePlumbing(string project, string entryFile)
    {
        var removed = RemoveLines($"{_copy.Path}/{project}/{entryFile}");
        Assert.InRange(removed.Count(line => !line.StartsWith("using AspireElection", StringComparison.Ordinal)), 1, 3);
        Assert.Single(RemoveLines($"{_copy.Path}/{project}/{project}.csproj"));
    }

    private static IEnumerable<string> RemoveLines(string file)
    {
        var lines = File.ReadAllLines(file).ToLookup(line => line.Contains("Demo", StringComparison.Ordinal));
        File.WriteAllLines(file, lines[false]);
        return lines[true];
    }

    private string AssemblyOf(string project) => $"{_copy.Path}/artifacts/bin/{project}/debug/{project}.dll";
}
