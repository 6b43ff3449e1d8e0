using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Packages;

/// <summary>Follows the guide's steps to copy the demo, and runs the copy on the packages.</summary>
[Collection(SdkCommands.Name)]
public sealed partial class DemoCopyTests(PackageFeed feed)
{
    /// <summary>The start includes a restore and the build of five projects.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task A_copy_of_the_demo_elects_migrates_warms_the_cache_and_serves_the_page()
    {
        var copy = await CopyAsync();
        await using var demo = new WorkerProcess(
            new ProcessStartInfo("dotnet", ["run", "--project", "AppHost", "--", "--servers", "embedded"])
            {
                WorkingDirectory = copy,
            },
            []);
        try
        {
            await Wait.UntilAsync(() => demo.HasExited || Find("ready: ") is not null, "ready:", Output, StartTimeout);
            Assert.False(demo.HasExited, Output());

            using var http = new HttpClient();
            var cached = JsonNode.Parse(await http.GetStringAsync($"{Find("worker: ")}/products"))!;
            Assert.Equal(4, cached["products"]!.AsArray().Count);
            string[] shown = ["worker-3", "cache-warming", "invoices", "Kill process"];
            await Wait.UntilAsync(
                async () => shown.All((await http.GetStringAsync(Find("dashboard-admin: "))).Contains),
                "the page shows the workers, their jobs and the failover tests",
                Output,
                WorkerProcess.StartTimeout);
        }
        finally
        {
            // Killing the command would leave the AppHost running.
            if (!demo.HasExited)
                demo.Stop();

            await demo.WaitForExitAsync();
        }

        string Output() => string.Join('\n', demo.Output.Concat(demo.Errors));

        string? Find(string label) =>
            demo.Output.FirstOrDefault(line => line.StartsWith(label, StringComparison.Ordinal))?[label.Length..];
    }

    [GeneratedRegex(@"<ProjectReference Include=""\.\./Election/(\w+)/\w+\.csproj""")]
    private static partial Regex LibraryReference();

    private async Task<string> CopyAsync()
    {
        var copy = await feed.CreateConfiguredFolderAsync("Demo");
        string[] copied =
        [
            "AppHost", "Workers", "Dashboard", "ServiceDefaults", "DemoPlumbing", "global.json",
            "Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props",
        ];
        await Command.SucceedAsync("cp", ["-r", .. copied, copy]);
        var reference = $"""<PackageReference Include="AspireElection.$1" VersionOverride="{PackageFeed.Version}" """;
        foreach (var project in Directory.GetFiles(copy, "*.csproj", SearchOption.AllDirectories))
        {
            await File.WriteAllTextAsync(
                project, LibraryReference().Replace(await File.ReadAllTextAsync(project), reference));
        }

        return copy;
    }
}
