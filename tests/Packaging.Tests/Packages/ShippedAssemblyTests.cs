using System.IO.Compression;

namespace AspireElection.Tests.Packages;

/// <summary>
/// Checks the assemblies of a real <c>dotnet pack</c>. The feed of the other tests has those of the tests' own build.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class ShippedAssemblyTests : IDisposable
{
    private readonly LockFolder _artifacts = new();

    public void Dispose() => _artifacts.Dispose();

    [Fact]
    public async Task Each_package_shows_its_internals_only_to_other_packages()
    {
        var output = $"{_artifacts.Path}/packages";
        // The separate artifacts folder keeps the assemblies whose internals the other tests use.
        await Command.SucceedAsync(
            "dotnet",
            [
                "pack", "AspireElection.sln", "-c", "Release", "-o", output, $"-p:ArtifactsPath={_artifacts.Path}",
                $"-p:MinVerVersionOverride={PackageFeed.Version}", "-v", "q",
            ]);

        var packages = PackageContentTests.Ids;
        Assert.All(packages, id => Assert.Empty(ReadFriends(output, id).Except(packages)));
        Assert.Contains("AspireElection.Redis", ReadFriends(output, "AspireElection.Core"));
    }

    private static List<string> ReadFriends(string folder, string id)
    {
        using var package = ZipFile.OpenRead($"{folder}/{id}.{PackageFeed.Version}.nupkg");
        List<string> friends = [];
        foreach (var entry in package.Entries.Where(entry => Path.GetExtension(entry.Name) == ".dll"))
        {
            using var assembly = entry.Open();
            friends.AddRange(FriendAssemblies.Read(assembly));
        }

        return friends;
    }
}
