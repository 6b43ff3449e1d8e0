using System.Runtime.InteropServices;
using AspireElection.Timing;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Jobs;

/// <summary>Handles shutdown signals for a candidate that waits for a job before its host has started.</summary>
/// <param name="lifetime">The host's lifetime, or null if the services do not belong to a host.</param>
/// <param name="needsListener">Whether the store cannot elect a leader until the host is listening.</param>
/// <param name="clock">The clock for timeouts.</param>
internal sealed class HostStartup(IHostApplicationLifetime? lifetime, bool needsListener, TimeProvider clock)
{
    private static readonly TimeSpan StartingTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan StartedTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TerminationDelay = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStarting;
    private volatile bool _wasSignaled;

    /// <summary>Called before work runs ahead of the host.</summary>
    public Action? OnEarlyWork { get; init; }

    /// <summary>Whether there is a host, and it has not started yet.</summary>
    public bool IsPending => lifetime is not null && !_started.Task.IsCompleted;

    /// <summary>Whether there is a host, and nothing has begun to start it.</summary>
    public bool IsIdle => IsPending && !_isStarting;

    public void OnStarting() => _isStarting = true;

    public void OnStarted() => _started.TrySetResult();

    /// <summary>Runs a wait for a job, and stops the candidate if the application is asked to exit meanwhile.</summary>
    public async Task SuperviseAsync(
        Candidate candidate, Func<CancellationToken, Task> wait, CancellationToken cancellationToken)
    {
        if (!IsPending)
        {
            await wait(cancellationToken);
            return;
        }

        OnEarlyWork?.Invoke();
        using var earlyWait = candidate.Lifetime.BeginEarlyWait();
        await using var stopping = lifetime!.ApplicationStopping.Register(() => _ = candidate.StopAsync());
        var process = candidate.Context.Runtime.Process;
        using var terminate = process.HandleSignal(PosixSignal.SIGTERM, _ => OnSignalAsync(candidate));
        using var interrupt = process.HandleSignal(PosixSignal.SIGINT, _ => OnSignalAsync(candidate));
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            var waiting = wait(abandon.Token);
            if (needsListener && !await ListensInTimeAsync(waiting))
            {
                await abandon.CancelAsync();
                throw new InvalidOperationException(
                    $"Election '{candidate.Election}' uses the {candidate.Store.Kind} store, "
                    + "which cannot elect until the host listens. "
                    + $"Call {nameof(Candidate.WaitForJobAsync)} after 'await app.StartAsync()', "
                    + "and then 'await app.WaitForShutdownAsync()'.");
            }

            await waiting;
        }
        catch (OperationCanceledException) when (_wasSignaled)
        {
            // The runtime ends the process when the signal handler returns. Throwing before that would print an
            // unhandled exception.
            await candidate.StopAsync(CancellationToken.None);
            await Task.Delay(TerminationDelay, clock, CancellationToken.None);
            throw;
        }
    }

    /// <summary>
    /// Gives the host time to start listening, because the application may be starting the host while it waits for a
    /// job.
    /// </summary>
    private async Task<bool> ListensInTimeAsync(Task waiting)
    {
        var either = Task.WhenAny(waiting, _started.Task);
        return await either.CompletesWithinAsync(StartingTimeout, clock) ||
            (_isStarting && await either.CompletesWithinAsync(StartedTimeout, clock));
    }

    private Task OnSignalAsync(Candidate candidate)
    {
        // Once the host is starting, it handles SIGTERM and SIGINT itself.
        if (_isStarting)
            return Task.CompletedTask;
        _wasSignaled = true;
        return candidate.StopAsync();
    }
}
