namespace AspireElection.DemoPlumbing;

/// <summary>How a process ends after an expected error.</summary>
/// <param name="ExitCode">The exit code.</param>
/// <param name="Message">The text for standard error, or null.</param>
internal sealed record StartupError(int ExitCode, string? Message);

/// <summary>Replaces the stack trace and the abort that follow if an application's entry file throws.</summary>
internal static class StartupErrors
{
    /// <param name="explain">Returns null for an unexpected exception, which crashes the process as usual.</param>
    public static void ExitOn(Func<Exception, StartupError?> explain) =>
        AppDomain.CurrentDomain.UnhandledException += (_, crash) =>
        {
            if (explain((Exception)crash.ExceptionObject) is not { } error)
                return;

            if (error.Message is not null)
                Console.Error.WriteLine(error.Message);

            Environment.Exit(error.ExitCode);
        };
}
