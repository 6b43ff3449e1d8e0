using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

// An exit ends the process, because nothing else is certain to end some of the leader's work. Meanwhile the node holds
// its lease without leading, so that no successor starts beside that work. The lease is not released afterwards,
// because the work ends only with the process. A follower on the same machine sees the exit, and any other waits for
// the lease to expire.
internal sealed partial class NodeLifetime
{
    /// <summary>The longest that a store that hangs can delay each step of an exit.</summary>
    public static readonly TimeSpan MaxWaitForStore = TimeSpan.FromSeconds(2);

    /// <summary>A host that is started with a plain <c>StartAsync</c> ignores the request to stop.</summary>
    private static readonly TimeSpan MaxWaitForHost = TimeSpan.FromSeconds(5);

    /// <summary>Whether a lease must not be released, because the process is to exit first.</summary>
    /// <remarks>A store inside the process has no candidate that could outlive it.</remarks>
    public bool KeepsLease => State.Exit != ExitStage.None && !IsStoreInProcess;

    public bool IsStoreInProcess => StoreCapabilities.Of(Context.Store).LeaseEndsWithProcess;

    /// <summary>The work of this node, its migrations or its partitions that has called the current method.</summary>
    private RunningCode.Call? OwnCaller => RunningCode.Caller is { } call && call.Context.Host == Host ? call : null;

    /// <summary>Must be called in the execution context of the code that stops the host.</summary>
    public void OnStopRequested()
    {
        OwnCaller?.OnStoppingHost?.Invoke();
        // A host that has not started does not stop its services.
        if (Host.IsPending)
            _ = StopAsync();
    }

    /// <summary>Stops the node for a host that is disposed, with or without having been stopped.</summary>
    public async Task DisposeAsync()
    {
        Host.OnStopped();
        await StopAsync();
        Host.OnDisposed();
        if (KeepsLease)
            await candidate.Campaigning.CompletesWithinAsync(MaxWaitForStore, Context.Clock);
    }

    /// <summary>Ends the process for code that has ignored its cancellation token for too long.</summary>
    public void ExitForHung(IEnumerable<RunningCode.Call> calls)
    {
        var work = RunningCode.Describe(calls);
        var seconds = Context.HangLimit.TotalSeconds;
        Exit(work, () => ElectionLog.WorkHangs(Context.Logger, Context.Election, work, seconds));
    }

    /// <summary>Resigns and stops the host, unless that is already under way.</summary>
    /// <param name="work">Names the work that may still run.</param>
    /// <param name="logCause">Logs why the host stops.</param>
    /// <param name="retires">Whether the node must never lead again, even if its host does not stop.</param>
    public void Exit(string work, Action logCause, bool retires = false)
    {
        if (!Host.Exists)
        {
            ReportGivingUp(work, "the candidate has no host");
            return;
        }

        var previous = Change(state => state with
        {
            Exit = state.Exit == ExitStage.None ? ExitStage.Holding : state.Exit,
            IsRetired = state.IsRetired || retires,
        });
        if (previous.Exit == ExitStage.None)
            _ = DetachedTask.Start(() => FollowHostAsync(work, logCause));
    }

    /// <summary>Makes a supervisor restart the process, even if it restarts only those that have failed.</summary>
    public void MarkExitAsFailure()
    {
        Host.IsEndedByElection = true;
        SetFailureCode();
    }

    private void SetFailureCode()
    {
        if (Context.Runtime.Process.ExitCode == 0)
            Context.Runtime.Process.ExitCode = 1;
    }

    private async Task FollowHostAsync(string work, Action logCause)
    {
        // A regular shutdown keeps its exit code.
        if (!Host.IsStopRequested)
            RequestHostStop(logCause);

        var hostStops = await Host.Stopping.CompletesWithinAsync(MaxWaitForHost, Context.Clock);
        if (hostStops)
        {
            await Host.Stopped;
            // The host still waits for each ExecuteAsync, and the application may never dispose it.
            await Host.Disposed.CompletesWithinAsync(Host.ShutdownLimit, Context.Clock);
        }
        else
        {
            Host.IsEndedByElection = false;
            ReportGivingUp(work, "the host has not begun to stop");
        }

        Change(state => state with { Exit = hostStops ? ExitStage.Imminent : ExitStage.None });
        // This wakes the term. Its last renewal leaves the process a whole lease duration in which to end.
        Context.Node.LeaderLoop?.Doubt();
    }

    /// <summary>The application's logger and callbacks may block, so they get a dedicated thread.</summary>
    private void RequestHostStop(Action logCause)
    {
        MarkExitAsFailure();
        _ = Context.Threads.StartLongRunning(() =>
        {
            logCause();
            Host.StopApplication();
            return Task.CompletedTask;
        });
    }

    private void ReportGivingUp(string work, string obstacle) =>
        _ = Context.Threads.StartReport(() => ElectionLog.ExitFailed(Context.Logger, Context.Election, work, obstacle));
}
