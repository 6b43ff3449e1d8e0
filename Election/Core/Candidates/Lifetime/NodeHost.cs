using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection;

/// <summary>Tracks the start and shutdown of an election's host. Its migrations and partitions share it.</summary>
/// <param name="lifetime">The host's lifetime, or null if the candidate has no host.</param>
/// <param name="shutdownTimeout">The host's <see cref="HostOptions.ShutdownTimeout"/>.</param>
internal sealed class NodeHost(IHostApplicationLifetime? lifetime = null, TimeSpan? shutdownTimeout = null)
{
    /// <summary>The time after the drain for releasing the lease and stopping the host's other services.</summary>
    public static readonly TimeSpan Reserve = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    private LazyCompletion _stopping;
    private LazyCompletion _stopped;
    private LazyCompletion _disposed;

    /// <summary>Called before work runs ahead of the host.</summary>
    public Action? OnEarlyWork { get; init; }

    /// <summary>Begins a login to the database of the migrations. The task never fails.</summary>
    public Func<CancellationToken, Task> LogInAsync { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Stops and disposes the host, if the application has abandoned it.</summary>
    public Func<Task>? ShutDownAsync { get; init; }

    /// <summary>Whether an integration test runs the host, and would wait for its start forever.</summary>
    public Func<bool> IsUnderTest { get; init; } = static () => false;

    public bool Exists => lifetime is not null;

    /// <summary>Whether the host's start has begun. From then on, the host handles the signals.</summary>
    public bool HasBegunToStart { get; set; }

    public bool HasStarted { get; set; }

    /// <summary>Whether there is a host, and it has not started yet.</summary>
    public bool IsPending => Exists && !HasStarted;

    /// <summary>Whether the host stops because of the election, so that the process needs a restart.</summary>
    public bool IsEndedByElection { get; set; }

    /// <summary>Completes when the host has begun to stop its services.</summary>
    public Task Stopping => _stopping.Task;

    /// <summary>Completes when the host has stopped its services, or is being disposed.</summary>
    public Task Stopped => _stopped.Task;

    public Task Disposed => _disposed.Task;

    public CancellationToken ApplicationStopping => lifetime?.ApplicationStopping ?? default;

    public bool IsStopRequested => Stopping.IsCompleted || ApplicationStopping.IsCancellationRequested;

    /// <summary>The host's shutdown timeout, or its default if it is infinite.</summary>
    public TimeSpan ShutdownLimit => shutdownTimeout >= TimeSpan.Zero ? shutdownTimeout.Value : DefaultTimeout;

    public void StopApplication() => lifetime?.StopApplication();

    public void OnStopping() => _stopping.Set();

    public void OnStopped()
    {
        _stopping.Set();
        _stopped.Set();
    }

    public void OnDisposed() => _disposed.Set();
}
