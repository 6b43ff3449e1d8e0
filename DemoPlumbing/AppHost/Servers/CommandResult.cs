using System.ComponentModel;
using System.Diagnostics;

namespace AspireElection.AppHost.Servers;

/// <summary>The result of a command that tests what this machine can run.</summary>
/// <param name="Problem">A one-line error that quotes the command, or null if it succeeded.</param>
/// <param name="Output">The standard output of a command that succeeded.</param>
/// <param name="IsInstalled">Whether the command's executable was found.</param>
internal sealed record CommandResult(string? Problem, string Output = "", bool IsInstalled = true)
{
    private const int MaxErrorLength = 200;

    /// <summary>Runs a command, and kills it after the timeout. An error calls it <paramref name="title"/>.</summary>
    public static async Task<CommandResult> RunAsync(string title, ProcessStartInfo start, TimeSpan timeout)
    {
        using var timeoutSource = new CancellationTokenSource(timeout);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        try
        {
            using var process = Process.Start(start)!;
            try
            {
                var (output, errors) = await process.ReadAllTextAsync(timeoutSource.Token);
                await process.WaitForExitAsync(timeoutSource.Token);
                return process.ExitCode == 0
                    ? new(Problem: null, output)
                    : new($"{title} failed: {ExtractError(errors, process.ExitCode)}");
            }
            catch (OperationCanceledException)
            {
                process.Kill(entireProcessTree: true);
                return new($"{title} timed out after {timeout.TotalSeconds:0} s");
            }
        }
        catch (Win32Exception)
        {
            return new($"{start.FileName} is not installed", IsInstalled: false);
        }
    }

    /// <summary>Extracts the error line, skipping the warnings before it and the advice after it.</summary>
    private static string ExtractError(string errors, int exitCode)
    {
        var lines = errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var line = lines.FirstOrDefault(l => l.Contains("error", StringComparison.OrdinalIgnoreCase))
            ?? lines.LastOrDefault() ?? $"exit code {exitCode}";
        return line.Length <= MaxErrorLength ? line : $"{line[..MaxErrorLength]}…";
    }
}
