using System.Formats.Tar;
using System.Text.Json;

namespace AspireElection.Tests.Deployment;

/// <summary>Tests the container images that the SDK builds for the worker and the election page.</summary>
[Collection(SdkCommands.Name)]
public sealed class ImageTests
{
    [Fact]
    public Task The_worker_image_has_the_name_that_deployments_use_and_runs_as_non_root() =>
        CheckAsync("Workers", Images.Worker);

    [Fact]
    public Task The_election_page_image_has_the_name_that_deployments_use_and_runs_as_non_root() =>
        CheckAsync("Dashboard", Images.Dashboard);

    private static async Task CheckAsync(string project, string name)
    {
        using var registry = new BaseImageRegistry();
        using var folder = new LockFolder();
        var archive = Path.Combine(folder.Path, "image.tar");
        await Command.SucceedAsync("dotnet",
        [
            "publish", project, "--no-build", "-c", Command.Configuration, "-t:PublishContainer",
            $"-p:ContainerArchiveOutputPath={archive}", $"-p:ContainerBaseImage={registry.Image}",
        ]);
        await TarFile.ExtractToDirectoryAsync(archive, folder.Path, overwriteFiles: false);
        var image = Read("manifest.json")[0];
        Assert.Equal($"{name}:latest", Assert.Single(image.GetProperty("RepoTags").EnumerateArray()).GetString());
        var config = Read(image.GetProperty("Config").GetString()!).GetProperty("config");
        Assert.Equal("1654", config.GetProperty("User").GetString());
        Assert.Equal(
            ["dotnet", $"/app/{project}.dll"],
            config.GetProperty("Entrypoint").EnumerateArray().Select(a => a.GetString()));
        Assert.Equal(["8080/tcp"], config.GetProperty("ExposedPorts").EnumerateObject().Select(p => p.Name));

        JsonElement Read(string file) => JsonElement.Parse(File.ReadAllText(Path.Combine(folder.Path, file)));
    }
}
