using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit.Sdk;

namespace AspireElection.Tests.Machine;

/// <summary>
/// Locates the servers and the browser that tests need. If one is not installed, <c>eng/servers.sh</c> downloads it
/// into the user's cache.
/// </summary>
internal static class Programs
{
    /// <summary>The download timeout. The largest download is the browser, at 110 MB.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(5);

    /// <summary>The error of each download, or null on success. Each download is attempted once per process.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<string?>> s_fetched = new();

    /// <summary>Finds or downloads a tool, and skips the current test if neither is possible.</summary>
    /// <param name="name">The name of the tool in <c>eng/servers.sh</c>.</param>
    /// <param name="find">Returns null if the tool is not installed.</param>
    public static T Need<T>(string name, Func<T?> find)
        where T : class
    {
        if (find() is { } found) return found;
        var problem = s_fetched.GetOrAdd(name, n => new Lazy<string?>(() => Fetch(n))).Value;
        return find() ?? throw SkipException.ForSkip($"{name} is missing: {problem ?? "the download succeeded, but the executable was not found"}");
    }

    private static string? Fetch(string name)
    {
        if (OperatingSystem.IsLinux()) TestContext.Current.SendDiagnosticMessage($"{name} is not installed; downloading it into the user's cache");
        var problem = OperatingSystem.IsLinux() ? RunScript(name) : "the tests can download and start it only on Linux";
        if (problem is not null) TestContext.Current.SendDiagnosticMessage($"{name} is missing, and the tests that need it are skipped: {problem}");
        return problem;
    }

    private static string? RunScript(string name)
    {
        try
        {
            using var script = Process.Start(new ProcessStartInfo("bash", [ScriptFile(), name])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            script.StandardInput.Close();
            script.OutputDataReceived += (_, _) => { };
            script.BeginOutputReadLine();
            var complaints = script.StandardError.ReadToEndAsync();
            if (script.WaitForExit(s_limit))
                return script.ExitCode == 0 ? null : complaints.Result.TrimEnd().Split('\n')[^1];
            script.Kill(entireProcessTree: true);
            return $"the download did not complete within {s_limit.TotalMinutes:0} minutes";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "the download requires bash, which is not installed";
        }
    }

    private static string ScriptFile([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "eng", "servers.sh"));
}
