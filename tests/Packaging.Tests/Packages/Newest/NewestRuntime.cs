using System.Runtime.InteropServices;

namespace AspireElection.Tests.Packages.Newest;

/// <summary>Assembles an installation of the newest .NET runtime from its NuGet runtime packs.</summary>
internal static class NewestRuntime
{
    /// <summary>The version is pinned, because <c>PackageDownload</c> accepts only an exact one.</summary>
    public static Version Version { get; } = new(11, 0, 0);

    /// <summary>Installs the runtime in an empty folder.</summary>
    /// <returns>The environment variables that make an application's executable use it.</returns>
    public static async Task<(string Name, string? Value)[]> InstallAsync(string folder)
    {
        string[] frameworks = ["Microsoft.NETCore.App", "Microsoft.AspNetCore.App"];
        var architecture = RuntimeInformation.ProcessArchitecture.ToString();
        var platform = $"linux-{architecture.ToLowerInvariant()}";
        await File.WriteAllTextAsync($"{folder}/Runtime.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <RestorePackagesPath>packs</RestorePackagesPath>
                <RestoreFallbackFolders>clear</RestoreFallbackFolders>
              </PropertyGroup>
              <ItemGroup>
                <PackageDownload Include="{string.Join(';', frameworks.Select(PackId))}" Version="[{Version}]" />
              </ItemGroup>
            </Project>
            """);
        await Command.SucceedAsync("dotnet", ["restore", folder]);

        foreach (var framework in frameworks)
        {
            var pack = $"{folder}/packs/{PackId(framework)}/{Version}/runtimes/{platform}";
            foreach (var file in new DirectoryInfo(pack).GetFiles("*", SearchOption.AllDirectories))
            {
                var component = file.Name == "libhostfxr.so" ? "host/fxr" : $"shared/{framework}";
                var destination = Directory.CreateDirectory($"{folder}/{component}/{Version}");
                file.MoveTo($"{destination.FullName}/{file.Name}");
            }
        }

        // The variable of an architecture takes precedence over DOTNET_ROOT, and the test runner may have set it.
        return [($"DOTNET_ROOT_{architecture.ToUpperInvariant()}", folder), ("DOTNET_ROLL_FORWARD", "Major")];

        string PackId(string framework) => $"{framework}.Runtime.{platform}".ToLowerInvariant();
    }
}
