using System.Xml.Linq;
using AspireElection.Conformance;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Packages;

/// <summary>Follows the page on custom stores outside the repository, as the author of an adapter would.</summary>
[Collection(SdkCommands.Name)]
public sealed class CustomStoreTests(PackageFeed feed)
{
    private const string Page = "docs/guides/custom-stores.md";
    private const string Adapter = "RedisRecordStore.cs";
    private const string Tests = "RedisRecordStoreTests.cs";

    [Fact]
    public void The_example_adapter_has_fewer_than_100_lines() =>
        Assert.InRange(Source(Adapter).Count(character => character == '\n'), 1, 99);

    [Fact]
    public void The_readme_of_the_conformance_package_shows_the_test_class_of_the_page() =>
        Assert.Equal([Source(Tests)], CodeBlocks.Read("Election/Conformance/README.md", "csharp"));

    [Fact]
    public async Task The_example_adapter_passes_the_packaged_suite()
    {
        await using var redis = new RedisServer();
        await redis.StartAsync();
        var folder = await feed.CreateFolderAsync("Adapter");
        var project = XElement.Parse(CodeBlocks.Read(Page, "xml").Single());
        project.Descendants("PackageReference")
            .Single(reference => (string?)reference.Attribute("Include") == "AspireElection.Conformance")
            .SetAttributeValue("Version", PackageFeed.Version);
        project.Save($"{folder}/Adapter.csproj");
        foreach (var file in (string[])[Adapter, Tests])
            await File.WriteAllTextAsync($"{folder}/{file}", Source(file));

        await Command.SucceedAsync(
            "dotnet",
            ["test", folder, "--results-directory", $"{folder}/results", "--report-xunit-trx"],
            ("TEST_REDIS", redis.ConnectionString),
            ("TIMING_BOUNDS", null));

        var results = XDocument.Load(Directory.GetFiles($"{folder}/results", "*.trx").Single()).Descendants()
            .Where(element => element.Name.LocalName == "UnitTestResult")
            .Where(result => (string?)result.Attribute("outcome") == "Passed")
            .Select(result => result.Attribute("testName")!.Value.Split('(')[0].Split('.')[^1]);
        var expected = typeof(RecordStoreConformance).GetMethods()
            .Where(method => method.IsDefined(typeof(FactAttribute), inherit: false))
            .Select(method => method.Name)
            .ToList();
        Assert.NotEmpty(expected);
        Assert.Empty(expected.Except(results));
    }

    private static string Source(string file) =>
        CodeBlocks.Read(Page, "csharp").Single(block => CodeBlocks.FileName(block) == file);
}
