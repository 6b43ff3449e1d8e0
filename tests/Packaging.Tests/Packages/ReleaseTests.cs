using YamlDotNet.RepresentationModel;

namespace AspireElection.Tests.Packages;

/// <summary>Checks the safeguards of a release.</summary>
[Collection(SdkCommands.Name)]
public sealed class ReleaseTests
{
    private static readonly YamlNode s_release = Workflow("release.yml");

    [Fact]
    public async Task Packing_validates_the_package() => Assert.Equal(
        "true",
        (await Command.SucceedAsync(
            "dotnet", ["msbuild", "Election/Core/Core.csproj", "-getProperty:EnablePackageValidation"])).Trim());

    [Fact]
    public void Only_a_version_tag_starts_a_release()
    {
        Assert.Equal(["push"], Keys(s_release["on"]));
        Assert.Equal(["tags"], Keys(s_release["on"]["push"]));
        Assert.StartsWith("v[0-9]", (string?)s_release["on"]["push"]["tags"][0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_release_is_published_only_after_the_tests_pass()
    {
        var jobs = s_release["jobs"];
        Assert.Equal("./.github/workflows/ci.yml", (string?)jobs["test"]["uses"]);
        Assert.Contains("workflow_call", Keys(Workflow("ci.yml")["on"]));
        Assert.Equal(["test", "pack"], ((YamlSequenceNode)jobs["publish"]["needs"]).Select(job => (string?)job));
    }

    [Fact]
    public void Duplicates_are_skipped_only_when_the_run_is_repeated()
    {
        var push = Assert.Single(Scalars(s_release["jobs"]), text => text.Contains("--skip-duplicate"));
        Assert.Contains("${{ github.run_attempt != '1' && '--skip-duplicate' || '' }}", push, StringComparison.Ordinal);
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
