using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>The leader work of one term: its tasks, and the limit on their drain.</summary>
/// <param name="context">The candidate's context.</param>
/// <param name="leadership">The term.</param>
/// <param name="workload">Describes work that overruns the drain limit.</param>
/// <param name="wake">Set when draining work has finished.</param>
internal sealed class LeaderTasks(
    ElectionContext context, Leadership leadership, ICandidateWorkload workload, WakeSignal wake)
{
    private Task _tasks = Task.CompletedTask;
    private long? _drainEndsAt;

    public bool IsCompleted => _tasks.IsCompleted;

    /// <summary>Whether the leader work has finished and no caller still holds the leadership.</summary>
    public bool IsDrained => IsCompleted && !leadership.IsHeld;

    /// <summary>Whether <see cref="ReportOverrun"/> has found work beyond the drain limit.</summary>
    public bool HasOverrun { get; private set; }

    public void Start(IReadOnlyList<Func<Leadership, Task>> whileLeading) =>
        _tasks = context.Threads.Start(() => RunAllAsync(whileLeading));

    /// <summary>Returns the timestamp at which the drain limit ends. It counts from the first call.</summary>
    public long StartDrain()
    {
        _ = _tasks.ContinueWith(
            static (_, signal) => ((WakeSignal)signal!).Set(),
            wake,
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        _drainEndsAt ??= context.Clock.After(context.Times.DrainLimit);
        return _drainEndsAt.Value;
    }

    /// <summary>Logs once that the work has outlasted the drain limit, if it has.</summary>
    public void ReportOverrun()
    {
        if (HasOverrun || IsDrained)
            return;

        if (context.Clock.GetTimestamp() < _drainEndsAt)
            return;

        HasOverrun = true;
        ElectionLog.WorkOutlivesTerm(
            context.Logger,
            leadership.Term.Election,
            leadership.Token,
            context.Times.DrainLimit.TotalSeconds,
            workload.DescribeRunningWork());
    }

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
