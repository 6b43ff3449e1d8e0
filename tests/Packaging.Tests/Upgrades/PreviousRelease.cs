using System.Collections.Concurrent;
using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using AspireElection.AppHost.Servers;
using Xunit.Sdk;

namespace AspireElection.Tests.Upgrades;

/// <summary>Builds an application against the previous release once, and stores it in the user's cache.</summary>
internal static class PreviousRelease
{
    private const string Commit = "af101161";
    private const string NodeProject = "tests/Apps/UpgradeNode";

    /// <summary>Omits everything that does not affect how the application behaves.</summary>
    private static readonly string[] s_buildOptions =
    [
        "--configuration", "Release", "-nodeReuse:false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
        "-p:GenerateDocumentationFile=false", "-p:NuGetAudit=false", "-p:EnableSourceControlManagerQueries=false",
        "-p:ProduceReferenceAssembly=false", "-p:UseAppHost=false", "-p:SatelliteResourceLanguages=en",
        // A released commit cannot be corrected if a later SDK adds a warning.
        "-p:TreatWarningsAsErrors=false",
    ];

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> s_builds = new();

    /// <summary>
    /// Returns the path of the release's <c>Workers.dll</c>. Skips the test if the checkout does not have its commit.
    /// </summary>
    public static Task<string> WorkerAsync() => GetAsync("Workers", "bin", []);

    /// <summary>
    /// Returns the path of <c>UpgradeNode.dll</c>, compiled from the current source against the release's library.
    /// Skips the test if the checkout does not have its commit.
    /// </summary>
    public static Task<string> NodeAsync()
    {
        var sources = Directory.GetFiles(Path.Combine(SourceFolder.Root, NodeProject))
            .Where(file => Path.GetExtension(file) is ".cs" or ".csproj")
            .Order(StringComparer.Ordinal)
            .ToArray();
        var text = string.Concat(sources.Select(file => $"{Path.GetFileName(file)}\0{File.ReadAllText(file)}\0"));
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);
        return GetAsync(NodeProject, $"node-{hash}", sources);
    }

    /// <param name="project">The project's folder, relative to the root of the repository.</param>
    /// <param name="cacheKey">The name of the output's folder among the release's cached builds.</param>
    /// <param name="sources">Files that replace the contents of the project's folder, or none to keep them.</param>
    private static Task<string> GetAsync(string project, string cacheKey, string[] sources)
    {
        var output = Path.Combine(ServerCache.Folder, "versions", Commit, cacheKey);
        return s_builds.GetOrAdd(output, new Lazy<Task<string>>(() => BuildAsync(project, output, sources))).Value;
    }

    private static async Task<string> BuildAsync(string project, string output, string[] sources)
    {
        var assembly = Path.Combine(output, $"{Path.GetFileName(project)}.dll");
        if (File.Exists(assembly))
            return assembly;

        // The output is moved into place only when it is complete, so an interrupted or concurrent build never leaves
        // partial output.
        var work = Directory.CreateDirectory($"{output}-{Path.GetRandomFileName()}").FullName;
        try
        {
            await ExportAsync($"{work}/source.tar");
            string[] exclusions = sources.Length > 0 ? [$"--exclude={project}"] : [];
            await Command.SucceedAsync("tar", [.. exclusions, "-xf", $"{work}/source.tar", "-C", work]);
            var folder = Directory.CreateDirectory(Path.Combine(work, project)).FullName;
            foreach (var file in sources)
                File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
            await Command.SucceedAsync("dotnet", ["build", folder, "--output", $"{work}/bin", .. s_buildOptions]);
            if (!Directory.Exists(output))
                Directory.Move($"{work}/bin", output);
            return assembly;
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task ExportAsync(string archive)
    {
        try
        {
            var (exitCode, _, errors) = await Command.RunAsync("git", ["archive", $"--output={archive}", Commit]);
            Assert.SkipUnless(
                exitCode == 0,
                $"This checkout does not have commit {Commit}; clone it with its full history. {errors.Trim()}");
        }
        catch (Win32Exception)
        {
            throw SkipException.ForSkip($"Building commit {Commit} requires git.");
        }
    }
}
