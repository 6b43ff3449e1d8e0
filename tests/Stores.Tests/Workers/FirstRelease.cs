using System.Diagnostics;

namespace AspireElection.Workers;

/// <summary>The worker of the oldest version that this one elects beside, built once from the history of the repository into the user's cache.</summary>
internal static class FirstRelease
{
    private const string Commit = "15aed2f";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly Lazy<string> Built = new(Build);

    /// <summary>Its <c>Workers.dll</c>.</summary>
    /// <exception cref="Xunit.Sdk.SkipException">The repository has no history, or its build failed.</exception>
    public static string Worker => Built.Value;

    private static string Build()
    {
        var cache = Path.Combine(Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } home
            ? home
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"), "aspire-election", "versions", Commit);
        var worker = Path.Combine(cache, "bin", "Workers.dll");
        if (File.Exists(worker))
            return worker;
        var source = Path.Combine(cache, "source");
        Directory.CreateDirectory(source);
        // From the root of the repository: git archives the folder in which it is run.
        Run("git", $"archive --output=\"{source}.tar\" {Commit}", Path.Combine(AppContext.BaseDirectory, "../../../.."));
        Run("tar", $"-xf \"{source}.tar\" -C \"{source}\"", cache);
        // Under another name until it is whole: a build that is broken off leaves nothing that is taken for one.
        Run("dotnet", $"build Workers --configuration Release --output \"{cache}/unfinished\" -p:RunAnalyzers=false -nodeReuse:false", source);
        Directory.Move(Path.Combine(cache, "unfinished"), Path.Combine(cache, "bin"));
        Directory.Delete(source, recursive: true);
        File.Delete($"{source}.tar");
        return worker;
    }

    private static void Run(string program, string arguments, string folder)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var complaints = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEndAsync();
        if (!process.WaitForExit(Limit))
            process.Kill(entireProcessTree: true);
        if (process.ExitCode != 0)
            throw Xunit.Sdk.SkipException.ForSkip($"the worker of {Commit} cannot be built: {program} ended with {process.ExitCode}: {(complaints.Result + output.Result).Trim().Split('\n')[^1]}");
    }
}
