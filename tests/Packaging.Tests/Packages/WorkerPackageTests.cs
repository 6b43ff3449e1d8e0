using System.IO.Compression;

namespace AspireElection.Tests.Packages;

/// <summary>
/// The quorum package is compiled against ASP.NET Core, which must not become a requirement of the metapackage.
/// </summary>
[Collection(SdkCommands.Name)]
public sealed class WorkerPackageTests
{
    private const string Program = """
        using AspireElection.Hosting;
        using Microsoft.Extensions.Hosting;

        typeof(QuorumElectionExtensions).Assembly.GetTypes();
        var builder = Host.CreateApplicationBuilder(["--environment=Development"]);
        var leads = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        builder.AddElection("jobs", o => o.Callbacks.BecameLeader = _ => leads.TrySetResult()).UseQuorum(o =>
        {
            o.NodeId = "a";
            o.Peers["a"] = new Uri(args[1]);
            o.Peers["b"] = new Uri(args[2]);
            o.InitialLeaders.Add("a");
            o.DataDirectory = args[0];
            o.ClusterKey = "a key for tests alone";
        });
        using var host = builder.Build();
        await host.StartAsync();
        await leads.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await host.StopAsync();
        """;

    [Fact]
    public async Task A_console_application_with_the_metapackage_runs_without_AspNetCore()
    {
        using var folder = new LockFolder();
        var version = $"1.0.0-worker.{Environment.ProcessId}";
        await PackAsync(folder.Path, version);
        await File.WriteAllTextAsync($"{folder.Path}/Program.cs", Program);
        await File.WriteAllTextAsync($"{folder.Path}/App.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <RestoreAdditionalProjectSources>{folder.Path}/packages</RestoreAdditionalProjectSources>
                <RestorePackagesPath>{folder.Path}/installed</RestorePackagesPath>
                <RestoreFallbackFolders>$(NuGetPackageRoot)</RestoreFallbackFolders>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="AspireElection" Version="{version}" />
              </ItemGroup>
            </Project>
            """);

        await Command.SucceedAsync(
            "dotnet",
            ["build", $"{folder.Path}/App.csproj", "--disable-build-servers", "-v", "q", "-o", $"{folder.Path}/built"]);
        var output = await Command.SucceedAsync(
            "dotnet", [$"{folder.Path}/built/App.dll", $"{folder.Path}/data", FreeAddress(), FreeAddress()]);

        using var package = await ZipFile.OpenReadAsync(
            $"{folder.Path}/packages/AspireElection.Quorum.{version}.nupkg");
        using var nuspec = new StreamReader(await package.GetEntry("AspireElection.Quorum.nuspec")!.OpenAsync());
        Assert.DoesNotContain("frameworkReference", await nuspec.ReadToEndAsync());
        Assert.DoesNotContain("AspNetCore", await File.ReadAllTextAsync($"{folder.Path}/built/App.runtimeconfig.json"));
        Assert.Contains("This host has no /quorum endpoint", output);
    }

    private static string FreeAddress() => $"http://127.0.0.1:{FreePorts.Next()}";

    private static async Task PackAsync(string folder, string version)
    {
        var projects = PackageContentTests.Included.Select(name => $"{name}/{name}.csproj").Append("Election.csproj")
            .Select(project => $"<Project Path='{Path.Combine(SourceFolder.Root, "Election", project)}' />");
        await File.WriteAllTextAsync($"{folder}/Library.slnx", $"<Solution>{string.Concat(projects)}</Solution>");
        await Command.SucceedAsync(
            "dotnet",
            [
                "pack",
                $"{folder}/Library.slnx",
                "--no-build",
                "--disable-build-servers",
                "-c",
                Command.Configuration,
                "-o",
                $"{folder}/packages",
                $"-p:MinVerVersionOverride={version}",
                "-v",
                "q",
            ]);
    }
}
