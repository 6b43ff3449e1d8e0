using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit.Sdk;

namespace AspireElection.Tests.Machine;

/// <summary>Servers and the browser that tests need: this machine's own, or fetched into the user's cache by <c>eng/servers.sh</c>.</summary>
internal static class Programs
{
    /// <summary>The largest is the browser, with 110 MB.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(5);

    /// <summary>Each is fetched once in a process: what comes of it, null when all went well.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<string?>> s_fetched = new();

    /// <summary>Finds or fetches a program, and skips the current test if neither is possible.</summary>
    /// <param name="name">The program's name in <c>eng/servers.sh</c>.</param>
    /// <param name="find">Returns null if the program is not installed.</param>
    public static T Need<T>(string name, Func<T?> find)
        where T : class
    {
        if (find() is { } found) return found;
        var problem = s_fetched.GetOrAdd(name, n => new Lazy<string?>(() => Fetch(n))).Value;
        return find() ?? throw SkipException.ForSkip($"{name} is missing: {problem ?? "it was fetched and is not found"}");
    }

    private static string? Fetch(string name)
    {
        if (OperatingSystem.IsLinux()) TestContext.Current.SendDiagnosticMessage($"{name} is not installed: fetching it into the user's cache, once");
        var problem = OperatingSystem.IsLinux() ? RunScript(name) : "the tests start it by themselves on Linux only";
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
            return $"it was not fetched within {s_limit.TotalMinutes:0} minutes";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "bash, which fetches it, is missing too";
        }
    }

    private static string ScriptFile([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "eng", "servers.sh"));
}
