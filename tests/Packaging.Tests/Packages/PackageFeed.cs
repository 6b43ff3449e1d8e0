using System.Xml.Linq;

namespace AspireElection.Tests.Packages;

/// <summary>A local feed with the packages of the checkout, which are packed once, on first use.</summary>
public sealed class PackageFeed : IDisposable
{
    private readonly LockFolder _folder = new();
    private readonly Lazy<Task> _packing;

    public PackageFeed() => _packing = new(PackAsync);

    public static string Version { get; } = $"1.0.0-test.{Environment.ProcessId}";

    private static string GlobalPackages =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } folder
            ? folder
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    private string Packages => $"{_folder.Path}/packages";

    /// <summary>Returns <c>ID/version</c> for the version of a third-party package that the tests use.</summary>
    public static string Current(string id) =>
        XDocument.Load(Path.Combine(SourceFolder.Root, "Directory.Packages.props")).Descendants("PackageVersion")
            .Where(package => (string?)package.Attribute("Include") == id)
            .Select(package => $"{id}/{(string?)package.Attribute("Version")}")
            .Single();

    /// <summary>Returns the paths of the <c>.nupkg</c> files.</summary>
    public async Task<string[]> ListAsync()
    {
        await _packing.Value;
        return Directory.GetFiles(Packages, "*.nupkg");
    }

    /// <summary>Writes a project outside the repository that treats warnings as errors.</summary>
    /// <param name="name">The name of the project and its folder.</param>
    /// <param name="sdk">The project SDK.</param>
    /// <param name="packages">The IDs of packages of this feed, and <c>ID/version</c> for any others.</param>
    /// <param name="program">The content of <c>Program.cs</c>.</param>
    /// <returns>The folder of the project.</returns>
    public async Task<string> CreateProjectAsync(string name, string sdk, IEnumerable<string> packages, string program)
    {
        var folder = await CreateFolderAsync(name);
        var references = packages
            .Select(p => p.Split('/'))
            .Select(p => $"""<PackageReference Include="{p[0]}" Version="{p.ElementAtOrDefault(1) ?? Version}" />""");
        await File.WriteAllTextAsync($"{folder}/{name}.csproj", $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                {string.Join("\n    ", references)}
              </ItemGroup>
            </Project>
            """);
        await File.WriteAllTextAsync($"{folder}/Program.cs", program);
        return folder;
    }

    /// <summary>Creates a folder in which a project restores from this feed and treats warnings as errors.</summary>
    public async Task<string> CreateFolderAsync(string name)
    {
        await _packing.Value;
        var folder = Directory.CreateDirectory($"{_folder.Path}/{name}").FullName;
        // A separate packages folder keeps the test versions out of the user's global one.
        await File.WriteAllTextAsync($"{folder}/Directory.Build.props", $"""
            <Project>
              <PropertyGroup>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <RestoreAdditionalProjectSources>{Packages}</RestoreAdditionalProjectSources>
                <RestorePackagesPath>{_folder.Path}/installed</RestorePackagesPath>
                <RestoreFallbackFolders>{GlobalPackages}</RestoreFallbackFolders>
              </PropertyGroup>
            </Project>
            """);
        return folder;
    }

    /// <summary>Creates a folder whose <c>nuget.config</c> names this feed, for a tool that reads no project.</summary>
    public async Task<string> CreateConfiguredFolderAsync(string name)
    {
        var folder = await CreateFolderAsync(name);
        await File.WriteAllTextAsync($"{folder}/nuget.config", $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="{_folder.Path}/installed" /></config>
              <fallbackPackageFolders><add key="global" value="{GlobalPackages}" /></fallbackPackageFolders>
              <packageSources><add key="checkout" value="{Packages}" /></packageSources>
            </configuration>
            """);
        return folder;
    }

    public void Dispose() => _folder.Dispose();

    private async Task PackAsync()
    {
        string[] options = ["-c", Command.Configuration, "-o", Packages, $"-p:MinVerVersionOverride={Version}", "-v:q"];
        await Command.SucceedAsync("dotnet", ["pack", "AspireElection.sln", "--no-build", .. options]);
        // The tests' build has only one of this package's two frameworks.
        await Command.SucceedAsync(
            "dotnet", ["pack", "Election/Aspire", $"-p:ArtifactsPath={_folder.Path}/artifacts", .. options]);
    }
}
