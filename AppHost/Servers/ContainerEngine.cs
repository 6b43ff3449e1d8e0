using System.ComponentModel;
using System.Diagnostics;

namespace AspireElection.AppHost.Servers;

/// <summary>
/// Probes a container engine, which can respond to commands and still fail to pull an image or start a container.
/// </summary>
/// <param name="Name">The engine's command: <c>docker</c> or <c>podman</c>.</param>
internal sealed record ContainerEngine(string Name)
{
    private const int LongestError = 200;

    /// <summary>The timeout for a simple command. It allows for an engine that must resume from power saving.</summary>
    public TimeSpan AnswerLimit { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The timeout for pulling an image. It allows for 150 MB at 2 Mbit/s.</summary>
    public TimeSpan FetchLimit { get; init; } = TimeSpan.FromMinutes(15);

    /// <summary>The timeout for a container that only prints its version.</summary>
    public TimeSpan RunLimit { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the engine's command is in PATH. True until a probe fails to start it.</summary>
    public bool IsInstalled { get; private set; } = true;

    /// <summary>Pulls the missing images and runs each image once.</summary>
    /// <param name="trials">
    /// For each probe, an image followed by arguments that make it exit, such as <c>--version</c>.
    /// </param>
    /// <param name="output">Receives a progress line before each pull.</param>
    /// <returns>A one-line error that quotes the engine, or null if the engine can run containers.</returns>
    public async Task<string?> TryAsync(IReadOnlyList<string[]> trials, TextWriter output)
    {
        if (await ProblemOfAsync(AnswerLimit, "info") is { } silence) return silence;
        foreach (var image in trials.Select(t => t[0]))
        {
            if (await ProblemOfAsync(AnswerLimit, "image", "inspect", image) is null) continue;
            await output.WriteLineAsync($"{Name} is pulling {image}, which can take minutes on a slow connection");
            if (await ProblemOfAsync(FetchLimit, "pull", image) is { } missing) return missing;
        }

        foreach (var trial in trials)
        {
            if (await RunAsync(trial) is { } problem) return problem;
        }

        return null;
    }

    private async Task<string?> RunAsync(string[] trial)
    {
        var name = $"aspire-election-trial-{Guid.NewGuid():N}";
        // Publish a port, because the servers need one and some engines fail only at that step.
        var problem = await ProblemOfAsync(RunLimit, ["run", "--rm", "--name", name, "--publish", "127.0.0.1::1", .. trial]);
        // The engine does not remove a container that was created but never started.
        if (problem is not null) await ProblemOfAsync(AnswerLimit, "rm", "--force", name);
        return problem;
    }

    private async Task<string?> ProblemOfAsync(TimeSpan limit, params string[] arguments)
    {
        using var bound = new CancellationTokenSource(limit);
        try
        {
            using var process = Process.Start(new ProcessStartInfo(Name, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            try
            {
                // A full pipe would block the client and prevent it from exiting.
                var output = process.StandardOutput.ReadToEndAsync(bound.Token);
                var errors = process.StandardError.ReadToEndAsync(bound.Token);
                await Task.WhenAll(output, errors, process.WaitForExitAsync(bound.Token)).WaitAsync(bound.Token);
                return process.ExitCode == 0 ? null : $"{Name} {arguments[0]} failed: {Shorten(await errors, process.ExitCode)}";
            }
            catch (OperationCanceledException)
            {
                process.Kill(entireProcessTree: true);
                return $"{Name} {arguments[0]} timed out after {limit.TotalSeconds:0} s";
            }
        }
        catch (Win32Exception)
        {
            IsInstalled = false;
            return $"{Name} is not installed";
        }
    }

    /// <summary>
    /// Extracts the line that states the error, skipping the warnings before it and the advice after it.
    /// </summary>
    private static string Shorten(string errors, int exitCode)
    {
        var lines = errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var line = lines.FirstOrDefault(l => l.Contains("error", StringComparison.OrdinalIgnoreCase)) ?? lines.LastOrDefault() ?? $"exit code {exitCode}";
        return line.Length <= LongestError ? line : $"{line[..LongestError]}…";
    }
}
