using AspireElection.DemoPlumbing.Settings;
using AspireElection.Workers.Settings;
using AspireElection.Workers.Stores;

namespace AspireElection.Workers;

/// <summary>Runs a worker until shutdown is requested, and ensures that it resigns and then exits promptly.</summary>
internal static class WorkerRunner
{
    /// <summary>The exit code if the worker could not start. The reason is written to standard error.</summary>
    public const int StartupFailedExitCode = 1;

    /// <summary>The exit code if settings are invalid. Each error is written to standard error.</summary>
    public const int InvalidSettingsExitCode = 2;

    // Disposing the host flushes telemetry. An unresponsive telemetry endpoint must not keep the process alive.
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(1);

    public static async Task<int> RunUntilShutdownAsync(this WebApplication app, WorkerSettings settings)
    {
        try
        {
            await app.StartAsync();
            await app.WaitForShutdownAsync();
            return await GetExitCodeAsync(app);
        }
        catch (OperationCanceledException) when (app.Lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // Shutdown was requested before startup completed, or the shutdown timeout expired.
            return await GetExitCodeAsync(app);
        }
        catch (Exception exception)
            when (ListenUrls.DescribeBindFailure(settings.UrlsSource, settings.Urls, exception) is { } line)
        {
            await Console.Error.WriteLineAsync(line);
            return StartupFailedExitCode;
        }
        finally
        {
            await DisposeWithTimeoutAsync(app);
        }
    }

    private static async Task<int> GetExitCodeAsync(WebApplication app)
    {
        if (app.Services.GetRequiredService<ServerSettingsCheck>().Error is not { } line)
            return 0;
        await Console.Error.WriteLineAsync(line);
        return InvalidSettingsExitCode;
    }

    private static async Task DisposeWithTimeoutAsync(WebApplication app)
    {
        try
        {
            // Exporters block while they are disposed, so disposal runs on a thread that can be abandoned.
            await Task.Run(() => app.DisposeAsync().AsTask()).WaitAsync(DisposeTimeout);
        }
        catch (TimeoutException)
        {
            // The lease is already released, and the remaining work ends with the process.
        }
    }
}
