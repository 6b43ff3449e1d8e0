using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit.Sdk;

namespace AspireElection.Tests;

/// <summary>
/// Locates the servers and the browser that tests need. If one is not installed, <c>eng/servers.sh</c> downloads it
/// into the user's cache.
/// </summary>
internal static class Programs
{
    /// <summary>The download timeout. The largest download is the browser, at 110 MB.</summary>
    private static readonly TimeSpan s_downloadTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The error of each download, or null on success. Each download is attempted once per process.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<string?>> s_downloads = new();

    /// <summary>Finds or downloads a tool, and skips the current test if neither is possible.</summary>
    /// <param name="name">The name of the tool in <c>eng/servers.sh</c>.</param>
    /// <param name="find">Locates the tool, or returns null if it is not installed.</param>
    public static T Require<T>(string name, Func<T?> find)
        where T : class
    {
        if (find() is { } found) return found;
        var error = s_downloads.GetOrAdd(name, n => new Lazy<string?>(() => Download(n))).Value;
        return find()
            ?? throw SkipException.ForSkip(
                $"{name} is missing: {error ?? "the download succeeded, but the executable was not found"}");
    }

    private static string? Download(string name)
    {
        if (OperatingSystem.IsLinux()) TestContext.Current.SendDiagnosticMessage(
            $"{name} is not installed; downloading it into the user's cache");
        var error = OperatingSystem.IsLinux() ? RunScript(name) : "the tests can download and start it only on Linux";
        if (error is not null) TestContext.Current.SendDiagnosticMessage(
            $"{name} is missing, and the tests that need it are skipped: {error}");
        return error;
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
            var errorOutput = script.StandardError.ReadToEndAsync();
            if (script.WaitForExit(s_downloadTimeout))
                return script.ExitCode == 0 ? null : errorOutput.Result.TrimEnd().Split('\n')[^1];
            script.Kill(entireProcessTree: true);
            return $"the download did not complete within {s_downloadTimeout.TotalMinutes:0} minutes";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "the download requires bash, which is not installed";
        }
    }

    private static string ScriptFile() => Path.Combine(SourceFolder.Root, "eng", "servers.sh");
}
