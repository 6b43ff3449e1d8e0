using System.Diagnostics;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Packages;

/// <summary>Builds examples of the guides from the packages, and runs three replicas of each.</summary>
[Collection(SdkCommands.Name)]
public sealed class GuideTests(PackageFeed feed) : IAsyncDisposable
{
    private const string WebSdk = "Microsoft.NET.Sdk.Web";

    private readonly List<WorkerProcess> _replicas = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in _replicas)
            await replica.DisposeAsync();
    }

    [Fact]
    public async Task Replicas_of_the_cache_example_serve_the_result_of_one_load()
    {
        await using var redis = new RedisServer();
        await redis.StartAsync();
        var source = Assert.Single(CodeBlocks.Read("docs/guides/cache-warming.md", "csharp"));
        var folder = await feed.CreateProjectAsync("Cache", WebSdk, ["AspireElection.Redis"], source);

        var addresses = await StartAsync(folder, $"ConnectionStrings__redis={redis.ConnectionString}");

        using var http = new HttpClient();
        var responses = await Task.WhenAll(addresses.Select(address => http.GetStringAsync($"{address}/products")));
        Assert.Contains("\"coffee\"],\"loadedAt\"", Assert.Single(responses.Distinct()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replicas_of_the_DbUp_example_apply_a_script_once_before_they_listen()
    {
        await using var postgres = new PostgresServer();
        await postgres.StartAsync();
        var source = CodeBlocks.Read("docs/guides/migrations.md", "cs").Single(block => block.Contains("DbUp"));
        string[] packages = ["AspireElection.Postgres", "dbup-postgresql/7.0.1"];
        var folder = await feed.CreateProjectAsync("Upgrade", WebSdk, packages, source);
        Directory.CreateDirectory($"{folder}/built/Scripts");
        await File.WriteAllTextAsync(
            $"{folder}/built/Scripts/1.sql", "SELECT pg_sleep(3); INSERT INTO runs VALUES (1);");
        await postgres.QueryAsync("CREATE TABLE runs (id int)");

        await StartAsync(folder, $"ConnectionStrings__shop={postgres.ConnectionString}");

        Assert.Equal(1L, await postgres.QueryAsync("SELECT count(*) FROM runs"));
        Assert.DoesNotContain(_replicas.SelectMany(replica => replica.Output), line => line.Contains("fail:"));
    }

    private async Task<List<string>> StartAsync(string folder, string setting)
    {
        await Command.SucceedAsync("dotnet", ["build", folder, "-v", "q", "-o", $"{folder}/built"]);
        var addresses = Enumerable.Range(0, 3).Select(_ => $"http://127.0.0.1:{FreePorts.Next()}").ToList();
        var program = $"{folder}/built/{Path.GetFileName(folder)}.dll";
        foreach (var address in addresses)
        {
            var start = new ProcessStartInfo("dotnet", [program]) { WorkingDirectory = folder };
            _replicas.Add(new WorkerProcess(start, [setting, $"ASPNETCORE_URLS={address}"]));
        }

        await Wait.UntilAsync(
            () => _replicas.All(replica => replica.Output.Any(line => line.Contains("Now listening"))),
            "the replicas listen",
            () => string.Join('\n', _replicas.SelectMany(replica => replica.Output.Concat(replica.Errors))),
            WorkerProcess.StartTimeout);
        return addresses;
    }
}
