using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Schedules one job during one term, and records its runs for the next leader.</summary>
internal sealed class JobPlan
{
    /// <summary>
    /// A job that is interrupted this many times in a row may be crashing its leaders, so it backs off as if it had
    /// failed.
    /// </summary>
    private const int CrashLoopThreshold = 3;

    /// <summary>
    /// The wall clock is rechecked this often, because it may be adjusted while a job waits for its cron occurrence.
    /// </summary>
    private static readonly TimeSpan WallClockCheckInterval = TimeSpan.FromMinutes(1);

    private readonly JobRun _run;
    private readonly JobStateWriter _writer;
    private readonly Leadership _leadership;
    private readonly TimeProvider _clock;
    private readonly JobControl _control;
    private readonly List<PastRun> _runs;
    private IReadOnlyList<string> _versions;
    private JobSchedule _schedule;
    private JobState _state;
    private DateTimeOffset? _occurrence;
    private long _regularAt;
    private bool _isAmended;
    private int _failures;
    private volatile bool _isRunRequested;

    public JobPlan(
        JobRun run,
        JobStateWriter writer,
        Leadership leadership,
        JobRecord record,
        TimeProvider clock,
        JobControl? control = null)
    {
        (_run, _writer, _leadership, _clock, _runs, _versions) =
            (run, writer, leadership, clock, [.. record.Runs], record.Versions);
        _schedule = run.Settings.Schedule;
        _control = control ?? new JobControl(JobControlRecord.None, _schedule.IsWhileLeading);
        _control.Apply();
        _state = record.State ?? new JobState { Job = Name, Schedule = _schedule.ToString() };
        // A manual job may never run, and is listed only once it has a state.
        _isAmended = _schedule.IsManual && record.State?.Schedule != _schedule.ToString();
        if (_schedule.Version is { } version && _state.HidesSuccess(version, _runs))
            (_state, _isAmended) = (
                _state.WithFinishedRun(TimeSpan.FromMilliseconds(_runs[^1].DurationMs ?? 0)) with
                {
                    DoneVersion = version,
                    LastError = null,
                    Interrupted = 0,
                },
                true);
        else if (_state.HidesCompletion(_runs))
            (_state, _isAmended) = (
                _state.WithFinishedRun(TimeSpan.FromMilliseconds(_runs[^1].DurationMs ?? 0)) with
                {
                    State = "waiting",
                    Interrupted = 0,
                },
                true);
        else if (_state.State == "running")
            MarkInterrupted();
        DropStartedRequest();
        PlanFromState();
    }

    /// <summary>Called when a run starts. Must not block.</summary>
    public Action<Leadership> OnRunStarting { get; init; } = static _ => { };

    public string Name => _run.Name;

    /// <summary>Whether the job has to succeed only once.</summary>
    public bool RunsOnce => _schedule.Version is not null;

    /// <summary>
    /// Whether this is a run-once job that has not succeeded and is neither skipped nor disabled, so later jobs in its
    /// lane must wait.
    /// </summary>
    public bool BlocksLaterJobs =>
        RunsOnce && !HasSucceeded && _state.Status != LeaderJobStatus.Skipped && !_control.Applied.IsDisabled;

    /// <summary>Whether a run was requested regardless of the schedule.</summary>
    public bool IsRunRequested => _isRunRequested || _control.HasRunRequest;

    /// <summary>The timestamp at which to check the job's schedule for a change.</summary>
    public long PollAt => _run.Settings.PollAt;

    /// <summary>
    /// The timestamp at which to check again whether the job is due, or <see cref="long.MaxValue"/> if no run is
    /// planned.
    /// </summary>
    public long CheckAt => _occurrence is null || _control.Applied.IsSuspended
        ? RunsAt
        : Math.Min(RunsAt, _clock.After(WallClockCheckInterval));

    /// <summary>The timestamp of the next run, or <see cref="long.MaxValue"/> if none is planned.</summary>
    private long RunsAt => _control.Applied.IsSuspended ? long.MaxValue : DueAt;

    /// <summary>The value of <see cref="RunsAt"/> if the job is neither paused nor disabled.</summary>
    private long DueAt { get; set; }

    private RunTimes Times => new(_clock);

    private JobRetry Policy => _run.Settings.Retry;

    private bool HasSucceeded => _schedule.Version is { } version && _versions.Contains(version);

    /// <summary>A run-once job is due under every new leader, regardless of its retry policy.</summary>
    private bool RepeatsInterruptedRuns => Policy.MaxRetries != 0 || RunsOnce;

    /// <summary>Requests an immediate run, regardless of the schedule. Returns false if the job may not run.</summary>
    public bool TryRequestRun() => _control.AcceptsRunRequests && (_isRunRequested = true);

    /// <summary>Returns whether the job is due. For a cron occurrence, the wall clock decides.</summary>
    public bool IsDue()
    {
        if (IsRunRequested)
            return true;
        if (_occurrence is not { } occurrence || _control.Applied.IsSuspended)
            return _clock.GetTimestamp() >= RunsAt;
        DueAt = Times.AtOccurrence(occurrence).At;
        return _clock.GetUtcNow() >= occurrence;
    }

    /// <summary>
    /// Persists the job's state if no run is about to do so. The state records the next cron occurrence, so that a
    /// later leader catches up if there is no leader at that time, and any correction, such as that an interrupted run
    /// is no longer running.
    /// </summary>
    public async Task PersistPlanAsync(CancellationToken stopping)
    {
        if (_control.Applied.IsSuspended)
            (_run.Job as ISuspendableJob)?.OnSuspended(_leadership);
        if (IsDue() ||
            (!_isAmended && _control.Unsaved is null && (_occurrence is null || _state.NextRun == _occurrence)))
            return;
        _state = _state with { Schedule = _schedule.ToString(), NextRun = _occurrence ?? Times.ToWallClock(DueAt) };
        await _writer.WriteResultAsync(_state, _runs, null, _control, RunsAt, stopping);
    }

    /// <summary>Applies the commands that arrived since the last call.</summary>
    public async ValueTask ApplyCommandsAsync(CancellationToken stopping)
    {
        if (_control.Apply() is not { } previous)
            return;
        // The request may be one that the previous leader started, if the first read of the commands failed.
        DropStartedRequest();
        if (!_control.AcceptsRunRequests)
            _isRunRequested = false;
        if (_schedule.IsWhileLeading)
        {
            (_failures, DueAt) = (0, _clock.GetTimestamp());
        }
        else if (!_control.Applied.IsSuspended &&
            (previous.IsSuspended || previous.ResumedAt != _control.Applied.ResumedAt))
        {
            _failures = 0;
            PlanFromState();
        }

        await PersistPlanAsync(stopping);
    }

    /// <summary>Plans the job again if its schedule has changed.</summary>
    public async ValueTask ApplyScheduleChangeAsync(CancellationToken stopping)
    {
        await _run.Settings.PollAsync(_leadership.Term.Election);
        if (_run.Settings.Schedule == _schedule)
            return;
        var retryAt = _failures > 0 ? DueAt : long.MaxValue;
        (_schedule, _isAmended) = (_run.Settings.Schedule, true);
        PlanFromState();
        if (retryAt < DueAt && !HasSucceeded)
            (DueAt, _occurrence) = (retryAt, null);
        await PersistPlanAsync(stopping);
    }

    /// <summary>Runs the job and records the result.</summary>
    public async Task<JobResult> RunAsync(CancellationToken stopping)
    {
        OnRunStarting(_leadership);
        var exit = await _run.EnterAsync(stopping);
        try
        {
            _isRunRequested = false;
            _run.Settings.Read(_leadership.Term.Election);
            var schedule = _schedule = _run.Settings.Schedule;
            var (startedAt, now) = (_clock.GetTimestamp(), _clock.GetUtcNow());
            var next = Times.AfterStart(schedule, _regularAt, startedAt, now);
            var running = _state with
            {
                Schedule = schedule.ToString(),
                State = "running",
                LastRun = now,
                NextRun = next.Occurrence ?? Times.ToWallClock(next.At),
                LastTerm = _leadership.Token,
                LastNode = _leadership.Term.Candidate.NodeId,
                LastError = null,
                Progress = null,
                RunRequest = _control.HasRunRequest ? _control.Applied.RunRequest : _state.RunRequest,
            };
            await Task.WhenAll(_writer.TryWriteAsync(running), _writer.TryWriteAsync(_control));
            using var suspension = _control.LinkToSuspension(stopping);
            var end = await _run.RunAsync(
                _leadership, progress => _writer.ReportAsync(running, progress), suspension?.Token ?? stopping);
            if (end.Outcome != JobRun.Stopped)
                _control.MarkServed();
            Plan(end.Outcome, end.Duration, next);
            _state = GetStateAfterRun(running, end, schedule);
            if (end.Outcome != JobRun.Skipped)
                AddPastRun(running, end);
            if (end.Outcome == JobRun.Done && schedule.Version is { } succeeded)
                _versions = JobRecord.Recent([.. _versions, succeeded]);
            // The job's state already records one succeeded version, so the version list is written only if there are
            // more.
            await _writer.WriteResultAsync(
                _state, _runs, _versions.Count > 1 && RunsOnce ? _versions : null, _control, RunsAt, stopping);
            _run.NotifyRunRecorded(_state with { LastRuns = [.. _runs] });
            return end;
        }
        finally
        {
            exit();
        }
    }

    /// <summary>Returns the job's state after a run. <see cref="DueAt"/> must already refer to the next run.</summary>
    private JobState GetStateAfterRun(JobState running, JobResult end, JobSchedule schedule)
    {
        var next = _occurrence ?? Times.ToWallClock(DueAt);
        return end.Outcome switch
        {
            JobRun.Skipped => _state with
            {
                Schedule = running.Schedule,
                State = $"skipped: {end.Text}",
                NextRun = next,
                Interrupted = 0,
            },
            JobRun.Stopped when schedule.IsWhileLeading =>
                running.WithFinishedRun(end.Duration) with { State = "waiting", NextRun = null, Interrupted = 0 },
            JobRun.Stopped => running with
            {
                State = "waiting",
                NextRun = Policy.MaxRetries == 0 ? next : _clock.GetUtcNow(),
                Interrupted = running.Interrupted + 1,
            },
            JobRun.Failed => running.WithFinishedRun(end.Duration) with
            {
                State = "failed",
                NextRun = next,
                LastError = Truncate(end.Text!, JobState.MaxErrorLength),
                Interrupted = 0,
            },
            _ => running.WithFinishedRun(end.Duration) with
            {
                State = schedule.Version is null ? "waiting" : "done",
                NextRun = next,
                DoneVersion = schedule.Version,
                Interrupted = 0,
            },
        };
    }

    private void Plan(string outcome, TimeSpan duration, (long At, DateTimeOffset? Occurrence) next)
    {
        (DueAt, _occurrence) = next;
        _regularAt = next.At;
        // A hosted service should not return while its node leads, so a return backs off like a failure.
        if (outcome != JobRun.Failed && !(outcome == JobRun.Done && _schedule.IsWhileLeading))
            _failures = 0;
        else
            _failures = duration > Policy.MaxDelay ? 1 : _failures + 1;
        if (_failures == 0)
            return;
        if (GetRetryTimestamp(_failures) is var retryAt && retryAt < next.At)
            (DueAt, _occurrence) = (retryAt, null);
        else
            _failures = 0;
    }

    private void PlanFromState()
    {
        if (HasSucceeded)
        {
            _state = _state with { State = "done" };
            (DueAt, _regularAt, _occurrence) = (long.MaxValue, long.MaxValue, null);
            return;
        }

        (_regularAt, _occurrence) =
            Times.FromState(_schedule, _state, RepeatsInterruptedRuns, Policy.MaxDelay, _control.Applied.ResumedAt);
        DueAt = _regularAt;
        if (_state.Interrupted == 0 || !RepeatsInterruptedRuns)
            return;
        var retryAt = _state.Interrupted < CrashLoopThreshold
            ? _clock.GetTimestamp()
            : GetRetryTimestamp(_state.Interrupted - CrashLoopThreshold + 1);
        // A run-once job has no later occurrence to wait for.
        if (retryAt == long.MaxValue && RunsOnce)
            retryAt = _clock.After(Policy.MaxDelay);
        if (retryAt < _regularAt)
            (DueAt, _occurrence) = (retryAt, null);
    }

    private long GetRetryTimestamp(int failures) =>
        Policy.GetDelay(failures) is { } pause ? _clock.After(pause) : long.MaxValue;

    /// <summary>
    /// A requested run that has started is repeated only if it was interrupted, and as the retry policy allows.
    /// </summary>
    private void DropStartedRequest()
    {
        if (_state.RunRequest == _control.Applied.RunRequest &&
            (_state.Interrupted is 0 or >= CrashLoopThreshold || !RepeatsInterruptedRuns))
            _control.MarkServed();
    }

    /// <summary>
    /// Marks a job's run as interrupted because its leader stopped before recording the result. The count of
    /// interruptions restarts for a hosted service that ran for a long time, which is unlikely to have caused the
    /// crash.
    /// </summary>
    private void MarkInterrupted()
    {
        var ranForLong = _schedule.IsWhileLeading && _clock.GetUtcNow() - _state.LastRun > Policy.MaxDelay;
        _isAmended = true;
        _state = _state with { State = "waiting", Interrupted = ranForLong ? 1 : _state.Interrupted + 1 };
        if (_state is { LastRun: { } started, LastNode: { } node })
            AddPastRun(new PastRun { Started = started, Node = node, Term = _state.LastTerm, Outcome = "interrupted" });
    }

    private void AddPastRun(JobState running, JobResult end) => AddPastRun(new PastRun
    {
        Started = running.LastRun!.Value,
        Node = running.LastNode!,
        Term = running.LastTerm,
        Version = _schedule.Version,
        Outcome = end.Outcome != JobRun.Stopped ? end.Outcome : _schedule.IsWhileLeading ? end.Outcome : "interrupted",
        DurationMs = Math.Round(end.Duration.TotalMilliseconds, 3),
        Error = end.Text is { } error ? Truncate(error, PastRun.MaxErrorLength) : null,
    });

    private void AddPastRun(PastRun run)
    {
        _runs.Add(run);
        _runs.RemoveRange(0, Math.Max(0, _runs.Count - PastRun.Kept));
    }

    /// <summary>Truncates an error message, which may quote its entire input, so that it fits in the ledger.</summary>
    private static string Truncate(string message, int maxLength)
    {
        var text = message.ReplaceLineEndings(" ");
        if (text.Length <= maxLength)
            return text;
        var end = maxLength - 1;
        return $"{text[..(char.IsHighSurrogate(text[end - 1]) ? end - 1 : end)]}…";
    }
}
