using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Runs jobs one at a time during one term, when <see cref="JobRules"/> says that they are due.</summary>
/// <param name="term">The current term.</param>
/// <param name="jobs">One recurring job, or the run-once jobs in their order.</param>
internal sealed class JobScheduler(TermContext term, IReadOnlyList<ScheduledJob> jobs)
{
    /// <summary>The wall clock may be adjusted during a wait, so it is read at least this often.</summary>
    private static readonly TimeSpan MaxSleep = TimeSpan.FromMinutes(1);

    private static readonly JobRetry Restarts = new() { MaxDelay = TimeSpan.FromSeconds(30) };

    private readonly WakeSignal _wake = new(term.Clock, term.Election.Times.RetryPeriod);
    private IDisposable? _turn;
    private long _dueAt;
    private long _passes;

    public IReadOnlyList<ScheduledJob> Jobs => jobs;

    /// <summary>How often the loop has decided, which shows a test that it makes progress.</summary>
    public long Passes => Volatile.Read(ref _passes);

    /// <summary>The timestamp of the next run while the loop only waits for that, and otherwise null.</summary>
    public long? IdleUntil => _wake.IsAwaited ? Volatile.Read(ref _dueAt) : null;

    /// <summary>Called whenever no job is due, with the jobs that were admitted at that decision.</summary>
    public Action<Func<string, bool>>? OnIdle { get; init; }

    /// <summary>The jobs of another scheduler that must succeed first.</summary>
    public IReadOnlyList<ScheduledJob> Predecessors { get; init; } = [];

    /// <summary>
    /// Runs until the term's work must stop, and never throws. A job's own exception is its result, but the loop can
    /// also run out of memory, or call a telemetry listener that throws. It then restarts after a delay.
    /// </summary>
    public async Task RunAsync()
    {
        var clock = term.Election.Clock;
        BackoffState backoff = default;
        Exception? failure = null;
        while (true)
        {
            // One more pass follows the stop, to record what the failure has left open.
            var isLastPass = term.IsEnding;
            var startedAt = clock.GetTimestamp();
            failure = await TryScheduleAsync(failure);
            if (failure is null || isLastPass)
                return;

            backoff = backoff.AfterServiceFailure(clock.GetElapsedTime(startedAt), Restarts);
            var delay = Restarts.GetDelay(backoff.Level);
            TryLogRestart(failure, delay);
            await clock.PauseAsync(delay, term.Stopping);
        }
    }

    public void Wake() => _wake.Set();

    /// <summary>Returns the exception that has ended the loop, or null.</summary>
    private async Task<Exception?> TryScheduleAsync(Exception? earlierFailure)
    {
        try
        {
            if (earlierFailure is not null)
                await Task.WhenAll(jobs.Select(job => job.RecoverAsync(earlierFailure)));

            await ScheduleAsync();
            return null;
        }
        catch (Exception exception)
        {
            return exception;
        }
    }

    private void TryLogRestart(Exception failure, TimeSpan delay)
    {
        try
        {
            var names = string.Join(", ", jobs.Select(job => $"'{job.Name}'"));
            JobLog.SchedulerFailed(term.Logger, term.Context.Main.Election, names, delay.TotalSeconds, failure);
        }
        catch (Exception)
        {
            // A lack of memory can also prevent the report, and must not prevent the restart.
        }
    }

    /// <summary>Returns normally when the term's work must stop, because throwing would delay every handover.</summary>
    private async Task ScheduleAsync()
    {
        using var whenStopped = _wake.SetOn(term.Stopping);
        using var lastTurn = new Undo(EndTurn);
        while (!term.IsEnding)
        {
            Interlocked.Increment(ref _passes);
            var (changed, isAdmitted) = (term.Context.Commands.Changed, term.Context.Admission);
            foreach (var job in jobs)
                await job.UpdateAsync();
            var now = Moment.Of(term.Clock);
            var decisions = Decide(isAdmitted, now).ToList();
            if (decisions.Find(entry => entry.Decision.Run is not null) is ({ } next, { Run: { } reason }))
            {
                // A wait for a run of an earlier term or for a turn may be long, so the decision is then made again.
                if (term.Election.Host.IsStopRequested)
                    await WaitForShutdownAsync();
                else if (next.Slot.IsBusy)
                    await next.Slot.WhenIdleAsync(term);
                else if (next.RunLimit is { } limit && _turn is null)
                    await WaitForTurnAsync(next, limit);
                else
                    await RunAsync(next, reason);
                continue;
            }

            EndTurn();
            OnIdle?.Invoke(isAdmitted);
            var dueAt = decisions.Select(entry => now.ToTimestamp(entry.Decision.WaitUntil, term.Clock))
                .Append(long.MaxValue)
                .Min();
            await Task.WhenAll(jobs.Select(job => job.SaveAsync(dueAt)));
            var wakeAt = dueAt == long.MaxValue ? dueAt : Math.Min(dueAt, term.Clock.After(MaxSleep));
            Volatile.Write(ref _dueAt, dueAt);
            using (_wake.SetOn(changed))
                await _wake.WaitUntilAsync(jobs.Select(job => job.PollAt).Append(wakeAt).Min());
        }
    }

    private async Task RunAsync(ScheduledJob job, RunReason reason)
    {
        await job.RunAsync(reason);
        EndTurn();
    }

    /// <summary>
    /// No run starts once the application is stopping, because it would count as interrupted. A host that ignores that
    /// request must not keep the jobs from other nodes, so its node then leaves the election.
    /// </summary>
    private async Task WaitForShutdownAsync()
    {
        var clock = term.Election.Clock;
        await clock.PauseAsync(term.Election.Host.ShutdownLimit.ForTimer(), term.Stopping);
        if (!term.IsEnding)
            _ = term.Context.Main.Lifetime.StopAsync();

        await clock.PauseAsync(Timeout.InfiniteTimeSpan, term.Stopping);
    }

    private async Task WaitForTurnAsync(ScheduledJob job, RunLimit limit)
    {
        var entering = limit.TryEnterAsync(job.Plan, term.Stopping);
        try
        {
            if (!entering.IsCompleted)
                await job.SaveBeforeWaitingAsync();
        }
        finally
        {
            _turn = await entering;
        }
    }

    private void EndTurn() => Interlocked.Exchange(ref _turn, null)?.Dispose();

    /// <summary>A job waits for those before it to succeed, unless its run was requested.</summary>
    private IEnumerable<(ScheduledJob Job, JobDecision Decision)> Decide(Func<string, bool> isAdmitted, Moment now)
    {
        var isBlocked = Predecessors.Any(job => job.BlocksLaterJobs);
        foreach (var job in jobs)
        {
            var decision = job.Decide(now);
            if ((!isBlocked || decision.Run == RunReason.Request) && isAdmitted(job.Name) && !job.Slot.IsYielding)
                yield return (job, decision);
            isBlocked |= job.BlocksLaterJobs;
        }
    }
}
