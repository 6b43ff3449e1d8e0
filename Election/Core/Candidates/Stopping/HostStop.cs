using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection;

/// <summary>
/// Stops the host of an election, and follows its shutdown. The election's migrations and partitions share it.
/// </summary>
/// <param name="lifetime">The host's lifetime, or null if the candidate has no host.</param>
/// <param name="shutdownTimeout">The host's <see cref="HostOptions.ShutdownTimeout"/>.</param>
internal sealed class HostStop(IHostApplicationLifetime? lifetime = null, TimeSpan? shutdownTimeout = null)
{
    /// <summary>The time after the drain for releasing the lease and stopping the host's other services.</summary>
    public static readonly TimeSpan Reserve = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private LazyCompletion _begun;
    private LazyCompletion _completed;

    public bool HasHost => lifetime is not null;

    /// <summary>Completes when the host has begun to stop its services.</summary>
    public Task Begun => _begun.Task;

    /// <summary>Completes when the host has stopped, or is being disposed.</summary>
    public Task Completed => _completed.Task;

    public CancellationToken ApplicationStopping => lifetime?.ApplicationStopping ?? default;

    public bool IsRequested => Begun.IsCompleted || ApplicationStopping.IsCancellationRequested;

    /// <summary>Returns how long canceled code may keep running before it counts as hung.</summary>
    public TimeSpan GetHangLimit(TimeSpan drainLimit)
    {
        var isFinite = shutdownTimeout >= TimeSpan.Zero;
        var limit = isFinite ? shutdownTimeout!.Value : DefaultTimeout;
        return limit > drainLimit ? limit : drainLimit + Reserve;
    }

    /// <summary>Sets the exit code 1 and stops the application. A regular shutdown keeps its exit code.</summary>
    /// <param name="runtime">Its threads run the application's logger and callbacks, which may block.</param>
    /// <param name="logCause">Logs why the host stops.</param>
    public void Request(ElectionRuntime runtime, Action logCause)
    {
        if (lifetime is null || IsRequested)
            return;

        runtime.Process.ExitCode = 1;
        _ = runtime.Threads.StartLongRunning(() =>
        {
            logCause();
            lifetime.StopApplication();
            return Task.CompletedTask;
        });
    }

    public void OnBegun() => _begun.Set();

    public void OnCompleted()
    {
        _begun.Set();
        _completed.Set();
    }
}
