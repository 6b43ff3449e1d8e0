using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Ends the process, because nothing else is certain to end some of the leader's work. Until the host has stopped, the
/// node keeps its lease without leading, so that no successor starts beside that work.
/// </summary>
/// <remarks>
/// The lease is not released afterwards, because the work ends only with the process. A follower on the same machine
/// sees the exit, and any other waits for the lease to expire.
/// </remarks>
internal sealed class ProcessExit(ElectionContext context, CandidateLoop loop)
{
    /// <summary>A host that is started with a plain <c>StartAsync</c> ignores the request to stop.</summary>
    private static readonly TimeSpan MaxWaitForHost = TimeSpan.FromSeconds(5);

    /// <summary>The longest that a store that hangs can delay the exit.</summary>
    private static readonly TimeSpan MaxWaitForNote = TimeSpan.FromSeconds(2);

    /// <summary>The latest attempt to stop the host. Its result is whether the host has stopped.</summary>
    private TaskCompletionSource<bool>? _attempt;
    private Task _keeping = Task.CompletedTask;

    /// <summary>Whether the host is expected to stop, or has stopped.</summary>
    public bool IsUnderWay => IsPending(Volatile.Read(ref _attempt));

    /// <summary>Whether a lease must not be released, because the process is to exit first.</summary>
    /// <remarks>A store inside the process has no candidate that could outlive it.</remarks>
    public bool KeepsLease => IsUnderWay && !IsStoreInProcess;

    public bool IsStoreInProcess => StoreCapabilities.Of(context.Store).LeaseEndsWithProcess;

    private HostStop Host => context.Host;

    /// <summary>Ends the process for code that has ignored its cancellation token for too long.</summary>
    public void BeginForHung(IEnumerable<RunningCode.Call> calls)
    {
        var work = RunningCode.Describe(calls);
        var seconds = context.HangLimit.TotalSeconds;
        Begin(work, () => ElectionLog.WorkHangs(context.Logger, context.Election, work, seconds));
    }

    /// <summary>Keeps the node from ever leading again, even if its host does not stop.</summary>
    public void Retire() => loop.SuspendCampaign();

    /// <summary>Resigns and stops the host, unless that is already under way.</summary>
    /// <param name="work">Names the work that may still run.</param>
    /// <param name="logCause">Logs why the host stops.</param>
    public void Begin(string work, Action logCause)
    {
        if (!Host.HasHost)
        {
            _ = ReportGivingUp(work, "the candidate has no host");
            return;
        }

        var previous = Volatile.Read(ref _attempt);
        var attempt = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (IsPending(previous) || Interlocked.CompareExchange(ref _attempt, attempt, previous) != previous)
            return;

        var suspension = loop.SuspendCampaign();
        context.Node.LeaderLoop?.Resign(LossReason.Resigned);
        Host.Request(context.Runtime, logCause);
        _ = DetachedTask.Start(() => FollowHostAsync(work, attempt, suspension));
    }

    /// <summary>Renews the lease of a leadership that has ended, for as long as <see cref="KeepsLease"/>.</summary>
    public void KeepLease(Leadership ended) => _keeping = DetachedTask.Start(() => KeepLeaseAsync(ended));

    /// <summary>Waits until a lease that was kept until the host stopped needs the store no longer.</summary>
    public Task FinishAsync() => _keeping.CompletesWithinAsync(MaxWaitForNote, context.Clock);

    private static bool IsPending(TaskCompletionSource<bool>? attempt) =>
        attempt is not null && (!attempt.Task.IsCompleted || attempt.Task.Result);

    private async Task FollowHostAsync(string work, TaskCompletionSource<bool> attempt, IDisposable suspension)
    {
        if (await Host.Begun.CompletesWithinAsync(MaxWaitForHost, context.Clock))
        {
            await Host.Completed;
            attempt.SetResult(true);
            return;
        }

        _ = ReportGivingUp(work, "the host has not begun to stop");
        attempt.SetResult(false);
        await _keeping;
        suspension.Dispose();
    }

    private async Task KeepLeaseAsync(Leadership ended)
    {
        var hostStopped = Volatile.Read(ref _attempt)!.Task;
        var isHeld = true;
        while (isHeld && !hostStopped.IsCompleted)
        {
            var pause = hostStopped.CompletesWithinAsync(context.Times.RenewPeriod / 2, context.Clock);
            isHeld = await TryRenewAsync(ended.Term);
            await pause;
        }

        if (await hostStopped)
            await ended.EndRecorded.CompletesWithinAsync(MaxWaitForNote, context.Clock);
        else
            await LeaseRelease.ReleaseAsync(context, ended.Term, isShutdown: false);
    }

    /// <summary>Returns false if the lease is lost. No trust window depends on the result.</summary>
    private async Task<bool> TryRenewAsync(Term term)
    {
        var times = context.Times;
        try
        {
            using var limit = new CancellationTokenSource(times.RenewPeriod, context.Clock);
            var result = await context.Store.RenewAsync(term, times.LeaseDuration, limit.Token)
                .WithTimeout(times.RenewPeriod, context.Clock);
            return result != RenewAnswer.Lost;
        }
        catch (Exception exception)
        {
            context.Health.RecordRenewalFailure(exception);
            return true;
        }
    }

    private Task ReportGivingUp(string work, string obstacle) =>
        context.Threads.StartReport(() => ElectionLog.ExitFailed(context.Logger, context.Election, work, obstacle));
}
