using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>The leader work of one term: its tasks, and how long a handover waits for them.</summary>
/// <param name="context">The candidate's context.</param>
/// <param name="leadership">The term.</param>
/// <param name="wake">Set when draining work has finished.</param>
internal sealed class LeaderTasks(ElectionContext context, Leadership leadership, WakeSignal wake)
{
    private Task _tasks = Task.CompletedTask;
    private long? _drainStartedAt;

    public bool IsCompleted => _tasks.IsCompleted;

    /// <summary>Whether the leader work has finished and no caller still holds the leadership.</summary>
    public bool IsDrained => IsCompleted && !leadership.IsHeld && Running.Count == 0;

    /// <summary>Whether <see cref="ReportOverrun"/> has found work beyond the drain limit.</summary>
    public bool HasOverrun { get; private set; }

    /// <summary>The application's code that is still running, also that of earlier terms.</summary>
    public IReadOnlyList<RunningCode.Call> Running => context.CodeIfAny?.Calls ?? [];

    /// <summary>The timestamp at which the drain limit ends.</summary>
    public long DrainEndsAt => AfterStop(DrainLimit);

    /// <summary>The timestamp until which a handover waits for the work that remains.</summary>
    /// <remarks>
    /// Only the application's code holds the lease beyond the drain limit. A result that the store does not accept is
    /// no reason to end the process, and neither is a leadership that its caller never disposes.
    /// </remarks>
    public long HandoverDeadline
    {
        get
        {
            var running = Running;
            if (running.Any(call => call.Kind == CodeKind.FinishingRun))
                return AfterStop(DrainLimit + context.HangLimit);

            if (running.Count > 0)
                return AfterStop(context.HangLimit);

            if (IsCompleted || context.CodeIfAny is not { } code)
                return DrainEndsAt;

            return Math.Max(DrainEndsAt, code.LastEndedAt + DrainLimit.ToTicksOf(context.Clock));
        }
    }

    private TimeSpan DrainLimit => context.Times.DrainLimit;

    public void Start(IReadOnlyList<Func<Leadership, Task>> whileLeading) =>
        _tasks = context.Threads.Start(() => RunAllAsync(whileLeading));

    /// <summary>Starts the limits of the drain. They count from the first call.</summary>
    public void StartDrain()
    {
        if (_drainStartedAt is not null)
            return;

        _drainStartedAt = context.Clock.GetTimestamp();
        wake.SetAfter(_tasks);
        foreach (var call in Running)
            wake.SetAfter(call.Ended);
    }

    /// <summary>Signals and logs once that the work has outlasted the drain limit, if it has.</summary>
    public void ReportOverrun()
    {
        if (HasOverrun || IsDrained || context.Clock.GetTimestamp() < DrainEndsAt)
            return;

        HasOverrun = true;
        var work = context.Code.DescribeRemaining(leadership);
        if (Running.Count > 0)
            leadership.SignalOverrun();

        _ = context.Threads.StartReport(() => ElectionLog.WorkOutlivesTerm(
            context.Logger, leadership.Term.Election, leadership.Token, DrainLimit.TotalSeconds, work));
    }

    /// <summary>
    /// After a lost lease, ends the process if a service or a function does not stop. A job is left to finish, because
    /// one that makes the lease expire would otherwise never complete.
    /// </summary>
    public async Task ExitIfLoopsHangAsync()
    {
        var loops = Running.Where(call => call.Kind == CodeKind.Loop).ToList();
        var limit = context.Clock.Until(AfterStop(context.HangLimit)).ForTimer();
        if (!await Task.WhenAll(loops.Select(call => call.Ended)).CompletesWithinAsync(limit, context.Clock))
            context.Lifetime.ExitForHung(loops.Where(call => !call.Ended.IsCompleted));
    }

    private long AfterStop(TimeSpan duration) => _drainStartedAt!.Value + duration.ToTicksOf(context.Clock);

    /// <summary>
    /// Starts each leader work function separately. Otherwise one that throws or blocks before its first await would
    /// prevent the others from starting, or let the lease be released while they still run.
    /// </summary>
    private Task RunAllAsync(IReadOnlyList<Func<Leadership, Task>> whileLeading) =>
        Task.WhenAll(whileLeading.Select(work => context.Threads.Start(() => RunAsync(work))));

    private async Task RunAsync(Func<Leadership, Task> work)
    {
        try
        {
            await work(leadership);
        }
        catch (OperationCanceledException) when (leadership.StopReason is not null)
        {
            // The work stopped as requested.
        }
        catch (Exception exception)
        {
            ElectionLog.WorkFailed(context.Logger, leadership.Term.Election, leadership.Token, exception);
        }
    }
}
