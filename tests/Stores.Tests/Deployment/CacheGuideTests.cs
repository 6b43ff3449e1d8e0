using System.Diagnostics;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Library;
using AspireElection.Workers;
using StackExchange.Redis;

namespace AspireElection.Stores.Tests.Deployment;

/// <summary>Runs the example of the guide "Keep a cache warm" from the packages, on Redis.</summary>
[Collection(SdkCommands.Name), Suite(TestSuite.Packaging)]
public sealed class CacheGuideTests(PackageFeed feed)
{
    [Fact]
    public async Task Three_replicas_that_start_together_load_a_missing_entry_once_before_they_listen()
    {
        await using var redis = new RedisServer();
        await redis.StartAsync();
        string[] packages =
        [
            "AspireElection.Redis",
            "Microsoft.Extensions.Caching.Hybrid/10.11.1",
            "Microsoft.Extensions.Caching.StackExchangeRedis/10.0.15",
        ];
        var source = Assert.Single(CodeBlocks.Read("docs/guides/cache-warming.md", "csharp"));
        var folder = await feed.CreateProjectAsync("Cache", "Microsoft.NET.Sdk.Web", packages, source);
        await Command.SucceedAsync("dotnet", ["build", folder, "-v", "q", "-o", $"{folder}/built"]);
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        var cache = client.GetDatabase();

        Assert.Equal(1, await CountLoadsAsync());
        Assert.Equal(0, await CountLoadsAsync());
        Assert.True(await cache.KeyDeleteAsync("catalog-v1"));
        Assert.Equal(1, await CountLoadsAsync());

        async Task<int> CountLoadsAsync()
        {
            await using var first = Start();
            await using var second = Start();
            await using var third = Start();
            WorkerProcess[] replicas = [first, second, third];
            await UntilAsync(replicas, () => replicas.Any(IsListening));
            Assert.True(await cache.KeyExistsAsync("catalog-v1"));
            await UntilAsync(replicas, () => replicas.All(IsListening));
            Array.ForEach(replicas, replica => replica.Stop());
            foreach (var replica in replicas)
                Assert.Equal(0, await replica.WaitForExitAsync());

            return replicas.Sum(replica => replica.Output.Count(line => line.Contains("Loading the catalog")));
        }

        WorkerProcess Start() => new(
            new ProcessStartInfo("dotnet", $"\"{folder}/built/Cache.dll\"") { WorkingDirectory = folder },
            [$"ConnectionStrings__redis={redis.ConnectionString}", "ASPNETCORE_URLS=http://127.0.0.1:0"]);
    }

    private static bool IsListening(WorkerProcess replica) => replica.Output.Any(l => l.Contains("Now listening"));

    private static Task UntilAsync(WorkerProcess[] replicas, Func<bool> condition) => Wait.UntilAsync(
        condition,
        "the replicas listen",
        () => string.Join('\n', replicas.SelectMany(replica => replica.Output.Concat(replica.Errors))),
        WorkerProcess.StartTimeout);
}
