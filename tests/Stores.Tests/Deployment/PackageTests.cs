using System.Diagnostics;
using System.Text.RegularExpressions;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Tests.Mutants;
using AspireElection.Workers;

namespace AspireElection.Stores.Tests.Deployment;

/// <summary>Installs the NuGet packages in a project outside the repository, as a new user would.</summary>
[Collection(SdkCommands.Name)]
public sealed partial class PackageTests
{
    private static readonly string[] s_packages =
        ["", ".Core", ".Redis", ".Postgres", ".Etcd", ".Kubernetes", ".Quorum", ".AspNetCore", ".Aspire"];

    [Fact]
    public async Task The_readme_example_leads_on_redis_with_the_oldest_supported_client_versions()
    {
        await using var redis = new RedisServer();
        var starting = redis.StartAsync();
        using var folder = new LockFolder();
        var version = $"1.0.0-test.{Environment.ProcessId}";
        await Command.SucceedAsync(
            "dotnet",
            [
                "pack",
                "AspireElection.sln",
                "--no-build",
                "-c",
                Command.Configuration,
                "-o",
                $"{folder.Path}/packages",
                $"-p:MinVerVersionOverride={version}",
                "-v",
                "q",
            ]);
        Assert.Equal(
            s_packages.Select(p => $"AspireElection{p}.{version}.nupkg").Order(StringComparer.Ordinal),
            Directory.GetFiles($"{folder.Path}/packages", "*.nupkg").Select(f => Path.GetFileName(f))
                .Order(StringComparer.Ordinal));
        await File.WriteAllTextAsync($"{folder.Path}/nuget.config", $"""
            <configuration>
              <packageSources><add key="built" value="{folder.Path}/packages" /></packageSources>
            </configuration>
            """);
        await File.WriteAllTextAsync($"{folder.Path}/App.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <RestorePackagesPath>{folder.Path}/installed</RestorePackagesPath>
                <RestoreFallbackFolders>$(NuGetPackageRoot)</RestoreFallbackFolders>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="AspireElection" Version="{version}" />
                <PackageReference Include="AspireElection.AspNetCore" Version="{version}" />
              </ItemGroup>
            </Project>
            """);
        var source = CodeBlockPattern()
            .Match(await File.ReadAllTextAsync(Path.Combine(SourceFolder.Root, "README.md"))).Groups[1].Value;
        Assert.Contains(".UseFile()", source, StringComparison.Ordinal);
        await File.WriteAllTextAsync(
            $"{folder.Path}/Program.cs",
            source.Replace(".UseFile()", ".UseRedis(\"redis\")", StringComparison.Ordinal));
        await Command.SucceedAsync(
            "dotnet", ["build", $"{folder.Path}/App.csproj", "-v", "q", "-o", $"{folder.Path}/built"]);
        var restored = await File.ReadAllTextAsync($"{folder.Path}/obj/project.assets.json");
        Assert.Contains("\"StackExchange.Redis/2.", restored, StringComparison.Ordinal);
        Assert.Contains("\"Npgsql/9.", restored, StringComparison.Ordinal);

        await starting;
        await using var running = new WorkerProcess(
            new ProcessStartInfo("dotnet", $"\"{folder.Path}/built/App.dll\"") { WorkingDirectory = folder.Path },
            [$"ConnectionStrings__redis={redis.ConnectionString}", "ASPNETCORE_URLS=http://127.0.0.1:0"]);
        await Wait.UntilAsync(
            () => running.Output.Any(l => l.StartsWith("Only the leader says this.", StringComparison.Ordinal)),
            "the application leads",
            () => string.Join('\n', running.Output.Concat(running.Errors)),
            WorkerProcess.StartTimeout);
        running.Stop();
        Assert.Equal(0, await running.WaitForExitAsync());
    }

    [GeneratedRegex("(?s)```csharp\n(.*?)```")]
    private static partial Regex CodeBlockPattern();
}
