using YamlDotNet.RepresentationModel;

namespace AspireElection.Tests.Packages;

/// <summary>Checks the safeguards of a release.</summary>
[Collection(SdkCommands.Name)]
public sealed class ReleaseTests
{
    private const string IsPushedTag = "github.event_name == 'push' && startsWith(github.ref, 'refs/tags/')";

    private static readonly YamlNode s_release = Workflow("release.yml");

    private static YamlSequenceNode PublishSteps => (YamlSequenceNode)s_release["jobs"]["publish"]["steps"];

    [Fact]
    public async Task Packing_validates_the_package() => Assert.Equal(
        "true",
        (await Command.SucceedAsync(
            "dotnet", ["msbuild", "Election/Core/Core.csproj", "-getProperty:EnablePackageValidation"])).Trim());

    [Fact]
    public async Task A_package_that_GitHub_builds_links_to_its_repository_and_its_release()
    {
        var properties = await Command.SucceedAsync(
            "dotnet",
            [
                "msbuild", "Election/Core/Core.csproj", "-getProperty:PackageProjectUrl,PackageReleaseNotes",
                "-p:GITHUB_SERVER_URL=https://example.org;GITHUB_REPOSITORY=shop/election",
                "-p:GITHUB_REF_TYPE=tag;GITHUB_REF_NAME=v1.0.0",
            ]);

        Assert.Contains("\"https://example.org/shop/election\"", properties, StringComparison.Ordinal);
        Assert.Contains("https://example.org/shop/election/releases/tag/v1.0.0", properties, StringComparison.Ordinal);
    }

    [Fact]
    public void A_manual_run_skips_only_the_version_check_and_the_publication()
    {
        var jobs = s_release["jobs"];
        var check = ((YamlSequenceNode)jobs["pack"]["steps"]).Single(step => Keys(step).Contains("if"));

        Assert.Equal(["publish"], Keys(jobs).Where(job => Keys(jobs[job]).Contains("if")));
        Assert.Equal(IsPushedTag, (string?)check["if"]);
        Assert.Contains("version of the tag", (string?)check["name"], StringComparison.Ordinal);
        Assert.DoesNotContain(Scalars(Workflow("ci.yml")), text => text.Contains("github.ref"));
    }

    [Fact]
    public void Only_the_push_of_a_version_tag_publishes()
    {
        Assert.Equal(IsPushedTag, (string?)s_release["jobs"]["publish"]["if"]);
        Assert.Equal(["push", "workflow_dispatch"], Keys(s_release["on"]));
        Assert.Equal(["tags"], Keys(s_release["on"]["push"]));
        Assert.StartsWith("v[0-9]", (string?)s_release["on"]["push"]["tags"][0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_release_is_published_only_after_the_tests_pass()
    {
        var jobs = s_release["jobs"];
        Assert.Equal("./.github/workflows/ci.yml", (string?)jobs["test"]["uses"]);
        Assert.Contains("workflow_call", Keys(Workflow("ci.yml")["on"]));
        Assert.Equal(["test", "integration", "current-servers", "pack"], Scalars(jobs["publish"]["needs"]));
        var suites = string.Join(' ', Scalars(jobs["integration"]["strategy"]["matrix"]["suite"]));
        var script = File.ReadAllText(Path.Combine(SourceFolder.Root, "test"));
        Assert.Contains($"$(shards_of {suites})", script, StringComparison.Ordinal);
    }

    [Fact]
    public void Duplicates_are_skipped_only_when_the_run_is_repeated()
    {
        var firstRun = PublishSteps.Where(step => !IsOnlyForRepeatedRuns(step)).SelectMany(Scalars);

        var push = Assert.Single(firstRun, text => text.Contains("--skip-duplicate"));
        Assert.Contains("${{ github.run_attempt != '1' && '--skip-duplicate' || '' }}", push, StringComparison.Ordinal);
    }

    [Fact]
    public void A_repeated_run_ends_by_pushing_the_missing_symbol_packages()
    {
        var last = PublishSteps.Last();

        Assert.True(IsOnlyForRepeatedRuns(last));
        Assert.Matches("""^dotnet nuget push "\*\.snupkg" .*--skip-duplicate""", (string?)last["run"]);
    }

    [Fact]
    public void Only_the_publishing_job_can_obtain_a_key_and_no_job_can_write_to_the_repository()
    {
        var jobs = (YamlMappingNode)s_release["jobs"];
        Assert.Empty(Keys(s_release["permissions"]));
        Assert.Equal(["publish"], Keys(jobs).Where(job => Scalars(jobs[job]).Contains("write")));
        Assert.Equal(["id-token"], Keys(jobs["publish"]["permissions"]));
        Assert.DoesNotContain(Scalars(jobs), s => s.Contains("secrets", StringComparison.Ordinal));
        Assert.DoesNotContain(Scalars(jobs["publish"]), s => s.Contains("checkout", StringComparison.Ordinal));
    }

    private static bool IsOnlyForRepeatedRuns(YamlNode step) =>
        Keys(step).Contains("if") && (string?)step["if"] == "github.run_attempt != '1'";

    private static IEnumerable<string> Keys(YamlNode node) =>
        ((YamlMappingNode)node).Children.Keys.Select(key => (string)key!);

    private static IEnumerable<string> Scalars(YamlNode node) =>
        node.AllNodes.OfType<YamlScalarNode>().Select(scalar => scalar.Value ?? "");

    private static YamlNode Workflow(string file)
    {
        using var reader = File.OpenText(Path.Combine(SourceFolder.Root, ".github", "workflows", file));
        var stream = new YamlStream();
        stream.Load(reader);
        return stream.Documents[0].RootNode;
    }
}
