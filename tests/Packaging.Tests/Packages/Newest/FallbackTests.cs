using System.Text;
using AspireElection.Tests.Upgrades;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Runs nodes with a copy of their client in which a non-public member has been renamed.</summary>
[Collection(SdkCommands.Name)]
public sealed class FallbackTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("aspire-election-renamed-").FullName;

    [Theory]
    [InlineData("postgres", "Npgsql", "ReadBytesLeft", "idle sessions")]
    [InlineData("postgres", "Npgsql", "_passwordProviderAsync", "root certificates")]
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

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The assembly still works, because it refers to its own members by token.</summary>
    private static void Rename(string assembly, string member)
    {
        var image = File.ReadAllBytes(assembly);
        var position = image.AsSpan().IndexOf(Encoding.UTF8.GetBytes($"{member}\0"));
        Assert.True(position >= 0, $"{assembly} has no member {member}.");
        image[position] = (byte)'X';
        File.WriteAllBytes(assembly, image);
    }

    private NodeBuild CopyNode()
    {
        var original = NodeBuild.Current.Assembly;
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(original)!))
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));

        return new NodeBuild("renamed", Path.Combine(_folder, Path.GetFileName(original)));
    }
}
