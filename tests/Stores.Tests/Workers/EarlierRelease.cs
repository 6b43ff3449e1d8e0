using System.Collections.Concurrent;
using System.ComponentModel;
using AspireElection.AppHost.Servers;
using AspireElection.Stores.Tests.Deployment;
using Xunit.Sdk;

namespace AspireElection.Workers;

/// <summary>Builds the worker of an earlier commit once, and stores it in the user's cache.</summary>
internal static class EarlierRelease
{
    /// <summary>
    /// The commit that defines version 1 of the storage format for Redis, PostgreSQL, etcd, files and quorum folders.
    /// </summary>
    public const string First = "15aed2f";

    /// <summary>The commit that defines version 1 of the storage format for Kubernetes Leases.</summary>
    public const string Latest = "c346382";

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> s_builds = new();

    /// <summary>
    /// Returns the path of <c>Workers.dll</c>. Skips the test if the checkout does not have the commit.
    /// </summary>
    public static Task<string> WorkerAsync(string commit) =>
        s_builds.GetOrAdd(commit, new Lazy<Task<string>>(() => BuildAsync(commit))).Value;

    private static async Task<string> BuildAsync(string commit)
    {
        var versions = Directory.CreateDirectory(Path.Combine(ServerCache.Folder, "versions", commit)).FullName;
        var built = Path.Combine(versions, "bin");
        var worker = Path.Combine(built, "Workers.dll");
        if (File.Exists(worker))
            return worker;

        // The output is moved into place only when it is complete, so an interrupted or concurrent build never leaves
        // partial output.
        var work = Directory.CreateDirectory(Path.Combine(versions, Path.GetRandomFileName())).FullName;
        try
        {
            await ExportAsync(commit, $"{work}/source.tar");
            await Command.SucceedAsync("tar", ["-xf", $"{work}/source.tar", "-C", work]);
            await Command.SucceedAsync(
                "dotnet",
                [
                    "build", $"{work}/Workers", "--configuration", "Release", "--output", $"{work}/bin",
                    "-p:RunAnalyzers=false", "-nodeReuse:false",
                ]);
            if (!Directory.Exists(built))
                Directory.Move($"{work}/bin", built);
            return worker;
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task ExportAsync(string commit, string archive)
    {
        try
        {
            var (exitCode, _, errors) = await Command.RunAsync("git", ["archive", $"--output={archive}", commit]);
            Assert.SkipUnless(
                exitCode == 0,
                $"This checkout does not have commit {commit}; clone it with its full history. {errors.Trim()}");
        }
        catch (Win32Exception)
        {
            throw SkipException.ForSkip($"Building the worker of commit {commit} requires git.");
        }
    }
}
