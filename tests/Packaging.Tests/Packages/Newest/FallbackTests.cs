using System.Diagnostics;
using System.Text;
using AspireElection.FaultNodes;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Upgrades;
using AspireElection.UpgradeNode;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Runs nodes with a copy of their client in which a non-public member has been renamed.</summary>
[Collection(SdkCommands.Name)]
public sealed class FallbackTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("aspire-election-renamed-").FullName;

    [Theory]
    [InlineData("postgres", "Npgsql", "ReadBytesLeft", "idle sessions")]
    [InlineData("postgres", "Npgsql", "_passwordProviderAsync", "connection initializer")]
    [InlineData("redis", "StackExchange.Redis", "get_ServerSelectionStrategy", "slot map")]
    [InlineData("redis", "StackExchange.Redis", "get_RawConfig", "update AspireElection.Redis")]
    public async Task A_node_whose_client_lacks_a_member_works_and_warns_once(
        string store, string client, string member, string expected)
    {
        var build = CopyNode();
        Rename(Path.Combine(_folder, $"{client}.dll"), member);
        await using var cluster = new MixedCluster(store);

        await cluster.StartAsync(build, count: 2);
        var node = cluster.Nodes[0];
        await cluster.UntilBalancedAsync();
        await cluster.StopAsync();

        var warning = Assert.Single(
            node.Log.Split('\n'), line => line.Contains("weaker than documented", StringComparison.Ordinal));
        Assert.Contains(expected, warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("VerifyCA")]
    [InlineData("VerifyFull")]
    public async Task A_node_that_could_lose_its_root_certificate_does_not_start(string mode)
    {
        var build = CopyNode();
        Rename(Path.Combine(_folder, "Npgsql.dll"), "_passwordProviderAsync");
        await using var server = new PostgresServer();
        await server.StartAsync();

        var error = await FailToStartAsync(build, "postgres", $"{server.ConnectionString};SSL Mode={mode}");

        Assert.Contains("root certificates; update AspireElection.Postgres", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_refuses_an_existing_client_that_cannot_follow_the_Sentinels()
    {
        var build = CopyNode(Command.AssemblyPath("FaultNode"));
        Rename(Path.Combine(_folder, "StackExchange.Redis.dll"), "sentinelConnection");
        await using var redis = new SentinelDeployment();
        await redis.StartAsync();

        var error = await FailToStartAsync(
            [build.Assembly, CrowdCommand.CommandName, "redis", "shop", "1", "1", "10000"],
            CrowdCommand.ConnectionVariable,
            redis.ConnectionString);

        Assert.Contains("old primary after a failover; update AspireElection.Redis", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_cannot_follow_the_Sentinels_is_refused_only_with_Sentinel()
    {
        var build = CopyNode();
        Rename(Path.Combine(_folder, "StackExchange.Redis.dll"), "sentinelConnection");
        await using var redis = new SentinelDeployment();
        await redis.StartAsync();
        await using var plain = new MixedCluster("redis");

        var error = await FailToStartAsync(build, "redis", redis.ConnectionString);
        await plain.StartAsync(build, count: 2);

        Assert.Contains("old primary after a failover; update AspireElection.Redis", error, StringComparison.Ordinal);
        await plain.UntilBalancedAsync();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static Task<string> FailToStartAsync(NodeBuild build, string store, string connectionString) =>
        FailToStartAsync([build.Assembly, "node-1", store], NodeStore.ConnectionStringVariable, connectionString);

    /// <summary>Returns the node's log. A node that has started exits with code 0 when its input ends.</summary>
    private static async Task<string> FailToStartAsync(string[] arguments, string variable, string connectionString)
    {
        using var node = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            Environment = { [variable] = connectionString },
        })!;
        node.StandardInput.Close();
        var log = await node.StandardError.ReadToEndAsync().WaitAsync(MixedCluster.WaitTimeout);
        await node.WaitForExitAsync();
        Assert.True(node.ExitCode != 0, $"The node started.\n{log}");
        return log;
    }

    /// <summary>The assembly still works, because it refers to its own members by token.</summary>
    private static void Rename(string assembly, string member)
    {
        var image = File.ReadAllBytes(assembly);
        var name = Encoding.UTF8.GetBytes($"{member}\0");
        Assert.True(image.AsSpan().IndexOf(name) >= 0, $"{assembly} has no member {member}.");
        // A property's name is stored as the end of the name of either of its accessors.
        for (var position = image.AsSpan().IndexOf(name); position >= 0; position = image.AsSpan().IndexOf(name))
            image[position] = (byte)'X';

        File.WriteAllBytes(assembly, image);
    }

    private NodeBuild CopyNode(string? assembly = null)
    {
        var original = assembly ?? NodeBuild.Current.Assembly;
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(original)!))
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));

        return new NodeBuild("renamed", Path.Combine(_folder, Path.GetFileName(original)));
    }
}
