using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Packages;

/// <summary>Installs the NuGet packages in a project outside the repository, as a new user would.</summary>
[Collection(SdkCommands.Name)]
public sealed partial class PackageTests(PackageFeed feed)
{
    [Fact]
    public async Task The_readme_example_leads_on_redis()
    {
        await using var redis = new RedisServer();
        var starting = redis.StartAsync();
        var source = CodeBlockPattern()
            .Match(await File.ReadAllTextAsync(Path.Combine(SourceFolder.Root, "README.md"))).Groups[1].Value;
        Assert.Contains(".UseFile()", source, StringComparison.Ordinal);
        var folder = await feed.CreateProjectAsync(
            "App",
            "Microsoft.NET.Sdk.Web",
            ["AspireElection", "AspireElection.AspNetCore"],
            source.Replace(".UseFile()", ".UseRedis(\"redis\")", StringComparison.Ordinal));
        await Command.SucceedAsync("dotnet", ["build", folder, "-v", "q", "-o", $"{folder}/built"]);

        await starting;
        await using var running = new WorkerProcess(
            new ProcessStartInfo("dotnet", $"\"{folder}/built/App.dll\"") { WorkingDirectory = folder },
            [$"ConnectionStrings__redis={redis.ConnectionString}", "ASPNETCORE_URLS=http://127.0.0.1:0"]);
        await Wait.UntilAsync(
            () => running.Output.Any(l => l.StartsWith("Only the leader says this.", StringComparison.Ordinal)),
            "the application leads",
            () => string.Join('\n', running.Output.Concat(running.Errors)),
            WorkerProcess.StartTimeout);
        running.Stop();
        Assert.Equal(0, await running.WaitForExitAsync());
    }

    /// <summary>The template can reference an earlier Microsoft.Extensions.Hosting than the packages require.</summary>
    [Fact]
    public async Task The_worker_template_builds_after_the_installation_steps_of_the_readme()
    {
        var folder = await feed.CreateConfiguredFolderAsync("Template");
        var project = $"{folder}/Template.csproj";
        await Command.SucceedAsync("dotnet", ["new", "worker", "--output", folder, "--no-update-check"]);

        // The exit code also reports that nothing was outdated, which is no error here.
        await Command.RunAsync("dotnet", ["package", "update", "--project", project]);
        await Command.SucceedAsync("dotnet", ["add", project, "package", "AspireElection", "--prerelease"]);

        await Command.SucceedAsync("dotnet", ["build", project, "-v", "q"]);
    }

    [Fact]
    public async Task A_project_that_references_a_store_package_gets_the_configuration_schema()
    {
        var folder = await feed.CreateProjectAsync("Schema", "Microsoft.NET.Sdk.Worker", ["AspireElection.Redis"], "");
        await Command.SucceedAsync("dotnet", ["restore", folder]);

        var items = JsonNode.Parse(
            await Command.SucceedAsync("dotnet", ["msbuild", folder, "-getItem:JsonSchemaSegment"]))!;

        var segment = Assert.Single(items["Items"]!["JsonSchemaSegment"]!.AsArray())!;
        Assert.Matches((string)segment["FilePathPattern"]!, "appsettings.json");
        Assert.Matches((string)segment["FilePathPattern"]!, "appsettings.Development.json");
        Assert.Equal(
            await File.ReadAllTextAsync(
                Path.Combine(SourceFolder.Root, "Election", "Core", "ConfigurationSchema.json")),
            await File.ReadAllTextAsync((string)segment["FullPath"]!));
    }

    [GeneratedRegex("(?s)```csharp\n(.*?)```")]
    private static partial Regex CodeBlockPattern();
}
