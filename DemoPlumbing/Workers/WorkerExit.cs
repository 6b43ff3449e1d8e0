using AspireElection.DemoPlumbing;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.Workers.Output;
using AspireElection.Workers.Settings;
using AspireElection.Workers.Stores;

namespace AspireElection.Workers;

/// <summary>Sets a worker's exit code, and ensures that it exits promptly after it has resigned.</summary>
internal static class WorkerExit
{
    /// <summary>The exit code if the worker could not start. The reason is written to standard error.</summary>
    public const int StartupFailedExitCode = 1;

    /// <summary>The exit code if settings are invalid. Each error is written to standard error.</summary>
    public const int InvalidSettingsExitCode = 2;

    // Disposing the host flushes telemetry. An unresponsive telemetry endpoint must not keep the process alive.
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(1);

    public static void Attach(WebApplication app)
    {
        var settings = app.Services.GetRequiredService<WorkerSettings>();
        var server = app.Services.GetRequiredService<ServerSettingsCheck>();
        var lines = app.Services.GetRequiredService<LineWriter>();
        var stopping = app.Lifetime.ApplicationStopping;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => lines.Dispose();
        StartupErrors.ExitOn(exception => Explain(exception, settings, stopping.IsCancellationRequested));
        stopping.Register(() => ReportRejection(server));
        app.Lifetime.ApplicationStopped.Register(new Thread(ExitAfterTimeout) { IsBackground = true }.Start);
    }

    private static StartupError? Explain(Exception exception, WorkerSettings settings, bool isStopping) =>
        exception switch
        {
            // Shutdown was requested before startup completed, or the shutdown timeout expired.
            OperationCanceledException when isStopping => new(Environment.ExitCode, null),
            StoreUnavailableException { IsUnsuitable: true } => new(InvalidSettingsExitCode, exception.Message),
            // The node's local storage is unusable. Unlike a server outage, this does not resolve by waiting.
            StoreUnavailableException => new(StartupFailedExitCode, exception.Message),
            _ when ListenUrls.DescribeBindFailure(settings.UrlsSource, settings.Urls, exception) is { } line =>
                new(StartupFailedExitCode, line),
            _ => null,
        };

    private static void ReportRejection(ServerSettingsCheck server)
    {
        if (server.Error is not { } line)
            return;

        Environment.ExitCode = InvalidSettingsExitCode;
        // The reason is the last line, after whatever the shutdown logs.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Console.Error.WriteLine(line);
    }

    private static void ExitAfterTimeout()
    {
        Thread.Sleep(DisposeTimeout);
        Environment.Exit(Environment.ExitCode);
    }
}
