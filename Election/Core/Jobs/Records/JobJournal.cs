using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Keeps the record of one job or service during one term, in the ledger's format. Thread-safe.</summary>
internal sealed class JobJournal
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly WorkTerm _term;
    private readonly RecordWriter _writer;
    private readonly bool _isService;
    private readonly bool _isSparse;
    private readonly bool _wasRead;
    private JobRecord _record;
    private JobState _state;
    private JobState _stateBeforeRun;
    private SavedPlan _plan;
    private long _nextProgressAt;
    private bool _isUnsaved;

    /// <param name="work">The job or service.</param>
    /// <param name="term">The current term.</param>
    /// <param name="record">The record as it was read, or null if it was not read.</param>
    /// <param name="stored">The ledger's entries. Only values that differ from them are written.</param>
    public JobJournal(
        WorkDefinition work, WorkTerm term, JobRecord? record, IReadOnlyDictionary<string, string>? stored = null)
    {
        (_term, _isService, _wasRead) = (term, work.Schedule is null, record is not null);
        _isSparse = _isService && term.Partition is not null;
        (_record, var history) = (record ?? JobRecord.None).Recover(work.Schedule?.Version);
        History = history with { FollowsOutage = term.Context.Main.Health.HadOutage };
        _state = _stateBeforeRun = _record.State ?? new JobState { Job = work.Name, Schedule = work.ScheduleText };
        _plan = History.Plan;
        _writer = new RecordWriter(work.Name, term, stored, _gate, GetEntries);
        _isUnsaved = !_isSparse || History.HasCrashed;
    }

    public JobHistory History { get; }

    public IReadOnlyList<string> Versions => _record.Versions;

    /// <summary>The state for display.</summary>
    public JobState State
    {
        get
        {
            lock (_gate)
                return (Compose() with { LastRuns = _record.Runs }).ForDisplay();
        }
    }

    private bool HasSucceeded => _plan.Version is { } version && Versions.Contains(version);

    /// <summary>
    /// Records a changed plan. A partitioned service records only its failures and crashes, because hundreds of
    /// partitions may change their owner together.
    /// </summary>
    public void Update(SavedPlan plan)
    {
        lock (_gate)
        {
            _isUnsaved |= _isSparse ? plan.Crashes != _plan.Crashes : plan != _plan;
            _plan = plan;
        }
    }

    /// <summary>Records the start of a run, without retrying: the run matters more than its status.</summary>
    /// <returns>The function that records the run's progress.</returns>
    public async Task<Func<double, Task>> RecordStartAsync(DateTimeOffset now)
    {
        JobState before;
        lock (_gate)
        {
            before = _stateBeforeRun = _state;
            _state = _state with
            {
                State = "running",
                LastRun = now,
                LastTerm = _term.Leadership.Token,
                LastNode = _term.Leadership.Term.Candidate.NodeId,
                LastError = null,
                Progress = null,
            };
        }

        if (!_isSparse || _wasRead)
            await _writer.TryWriteAsync();
        return progress => RecordProgressAsync(before, progress);
    }

    /// <param name="result">How the run ended.</param>
    /// <param name="isRetry">Whether the run replaces the failed one that it has repeated in the history.</param>
    public void RecordEnd(JobResult result, bool isRetry = false)
    {
        lock (_gate)
        {
            var isInterrupted = result.Outcome == RunOutcome.Stopped && !_isService;
            if (result.Outcome != RunOutcome.Skipped)
                _record = _record.WithRun(ToPastRun(result, isInterrupted), isRetry);
            _state = _state with { Progress = null };
            var finished = _state.WithFinishedRun(result.Duration) with { State = "waiting" };
            _state = result.Outcome switch
            {
                RunOutcome.Skipped => _stateBeforeRun with { State = $"skipped: {result.Text}", Interrupted = 0 },
                RunOutcome.Failed => finished with
                {
                    State = "failed",
                    LastError = ErrorText.Truncate(result.Text, JobState.MaxErrorLength),
                },
                RunOutcome.Done => finished with
                {
                    DoneVersion = _plan.Version,
                    LastSuccess = _isService ? null : _record.Runs[^1].Ended,
                },
                _ => isInterrupted ? _state with { State = "waiting", Interrupted = _state.Interrupted + 1 } : finished,
            };
            _isUnsaved |= !_isSparse || result.Outcome == RunOutcome.Failed;
        }
    }

    /// <inheritdoc cref="RecordWriter.WriteAsync"/>
    public Task SaveAsync(long nextRunAt)
    {
        lock (_gate)
        {
            if (!_isUnsaved)
                return Task.CompletedTask;
            _isUnsaved = false;
        }

        return _writer.WriteAsync(nextRunAt);
    }

    private Task RecordProgressAsync(JobState run, double progress)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(run, _stateBeforeRun) || _state.Status != LeaderJobStatus.Running ||
                _term.Clock.GetTimestamp() < _nextProgressAt)
                return Task.CompletedTask;
            _nextProgressAt = _term.Clock.After(ProgressInterval);
            _state = _state with { Progress = progress };
        }

        return _writer.TryWriteAsync();
    }

    private PastRun ToPastRun(JobResult result, bool isInterrupted) => new()
    {
        Started = _state.LastRun!.Value,
        Node = _state.LastNode!,
        Term = _state.LastTerm,
        Version = _plan.Version,
        Outcome = isInterrupted ? PastRun.Interrupted : result.OutcomeName,
        DurationMs = Math.Round(result.Duration.TotalMilliseconds, 3),
        Error = ErrorText.Truncate(result.Text, PastRun.MaxErrorLength),
        ErrorType = ErrorText.Truncate(result.ErrorType, PastRun.MaxErrorLength),
        TraceId = result.TraceId,
    };

    private JobState Compose() => _state with
    {
        Schedule = _plan.Schedule ?? _state.Schedule,
        State = HasSucceeded && _state.Status == LeaderJobStatus.Waiting ? "done" : _state.State,
        DoneVersion = _state.DoneVersion ?? (HasSucceeded ? _plan.Version : null),
        NextRun = _plan.NextRun ?? _plan.HeldUntil,
        Interrupted = _isService ? _plan.Crashes : _state.Interrupted,
        RunRequest = _plan.StartedRequest,
        Plan = _plan,
    };

    private IEnumerable<RecordEntry> GetEntries()
    {
        // Earlier releases must see immediately that a run-once job has succeeded, and a partition has its own ledger.
        var isFrequent = _plan.Version is null && _term.Partition is null;
        yield return new("", Compose().ToJson(), isFrequent);
        if (_isSparse)
            yield break;
        if (_record.Runs.Count > 0)
            yield return new(PastRun.KeySuffix, PastRun.ToJson(_record.Runs), isFrequent);
        // The state has one succeeded version, so the list is needed only if there are more.
        if (_plan.Version is not null && Versions.Count > 1)
            yield return new(JobRecord.VersionsSuffix, JobRecord.ToJson(Versions));
        if (_plan.Control != JobControlRecord.None)
            yield return new(JobControlRecord.KeySuffix, _plan.Control.ToJson());
    }
}
