using System.Text.Json.Nodes;

namespace AspireElection.Tests.Packages;

/// <summary>Loads the Aspire package as the Aspire CLI does when it generates a TypeScript AppHost's API.</summary>
[Collection(SdkCommands.Name)]
public sealed class PolyglotTests(PackageFeed feed)
{
    [Fact]
    public async Task The_Aspire_CLI_finds_withElection_on_a_dotnet_project()
    {
        var version = PackageFeed.Current("Aspire.Hosting").Split('/')[1];
        var cli = await AspireCli.InstallAsync(feed, "PolyglotCli", version);
        var output = $"{await feed.CreateFolderAsync("Polyglot")}/exports.json";

        await cli.RunAsync(
            "sdk", "dump", $"AspireElection.Aspire@{PackageFeed.Version}", $"Aspire.Hosting.Dotnet@{version}",
            "--format", "json", "--output", output);

        var exports = JsonNode.Parse(await File.ReadAllTextAsync(output))!;
        Assert.Empty(exports["Diagnostics"]!.AsArray());
        var method = Assert.Single(
            exports["Capabilities"]!.AsArray(),
            capability => $"{capability!["CapabilityId"]}".StartsWith("AspireElection.", StringComparison.Ordinal))!;
        Assert.Equal("withElection", (string?)method["MethodName"]);
        Assert.Equal(
            [("election", false), ("store", true)],
            method["Parameters"]!.AsArray().Select(each => ((string)each!["Name"]!, (bool)each["IsOptional"]!)));
        Assert.Contains(
            "Aspire.Hosting.Dotnet/Aspire.Hosting.Dotnet.DotnetProjectResource",
            method["ExpandedTargetTypes"]!.AsArray().Select(type => (string?)type!["TypeId"]));
    }
}
