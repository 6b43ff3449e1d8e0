namespace AspireElection.Jobs;

/// <summary>Keeps the record of one job or service during one term, and writes its changes. Thread-safe.</summary>
internal abstract class WorkJournal
{
    private readonly string _name;
    private JobRecord _record;

    /// <summary>Only values that differ from the ledger's <paramref name="stored"/> entries are written.</summary>
    protected WorkJournal(
        WorkDefinition work, TermContext term, JobRecord record, IReadOnlyDictionary<string, string>? stored)
    {
        (_record, var history) = record.Recover(work);
        (_name, Term, Current, Plan) = (work.Name, term, _record.State!, history.Plan);
        History = history with { FollowsOutage = term.Context.Main.Health.HadOutage };
        Writer = new RecordWriter(work.Name, term, stored, Gate, GetEntries);
    }

    public JobHistory History { get; }

    public IReadOnlyList<string> Versions => _record.Versions;

    /// <summary>The state for display.</summary>
    public JobState State
    {
        get
        {
            lock (Gate)
                return (_record with { State = Compose() }).ForDisplay(_name)!;
        }
    }

    protected Lock Gate { get; } = new();
    protected TermContext Term { get; }
    protected RecordWriter Writer { get; }
    protected SavedPlan Plan { get; private set; }
    protected JobState Current { get; set; }
    protected bool IsUnsaved { get; set; } = true;

    public void Update(SavedPlan plan)
    {
        lock (Gate)
            (IsUnsaved, Plan) = (IsUnsaved || NeedsSave(plan), plan);
    }

    /// <inheritdoc cref="RecordWriter.WriteAsync"/>
    public Task SaveAsync(long nextRunAt)
    {
        bool wasUnsaved;
        lock (Gate)
            (wasUnsaved, IsUnsaved) = (IsUnsaved, false);
        return wasUnsaved ? Writer.WriteAsync(nextRunAt) : Task.CompletedTask;
    }

    protected virtual bool NeedsSave(SavedPlan plan) => plan != Plan;

    protected void Start(DateTimeOffset now, bool keepsError) => Current = Current with
    {
        Status = LeaderJobStatus.Running,
        LastRun = now,
        LastTerm = Term.Leadership.Token,
        LastNode = Term.Leadership.Term.Candidate.NodeId,
        LastError = keepsError ? Current.LastError : null,
        Progress = null,
    };

    /// <summary>Adds the current run to the history, where a retry replaces the failed run before it.</summary>
    protected PastRun AddRun(JobResult result, string outcome, bool isRetry = false)
    {
        var run = new PastRun
        {
            Started = Current.LastRun!.Value,
            Node = Current.LastNode!,
            Term = Current.LastTerm,
            Version = Plan.Version,
            Outcome = outcome,
            DurationMs = Math.Round(result.Duration.TotalMilliseconds, 3),
            Error = ErrorText.Truncate(result.Text, PastRun.MaxErrorLength),
            ErrorType = ErrorText.Truncate(result.ErrorType, PastRun.MaxErrorLength),
            TraceId = result.TraceId,
            ReturnedAfterCancellation = result.ReturnedAfterCancellation,
        };
        _record = _record.WithRun(run, isRetry);
        return run;
    }

    protected void AddRun(PastRun run) => _record = _record.WithRun(run);

    protected JobState Finish(JobResult result) => Current.WithFinishedRun(result.Duration) with
    {
        Status = result.Outcome == RunOutcome.Failed ? LeaderJobStatus.Failed : LeaderJobStatus.Waiting,
        LastError = ErrorText.Truncate(result.Text, JobState.MaxErrorLength),
    };

    protected virtual JobState Compose() => Current with
    {
        Schedule = Plan.Schedule ?? Current.Schedule,
        NextRun = Plan.NextRun ?? Plan.HeldUntil,
        RunRequest = Plan.StartedRequest,
        Plan = Plan,
    };

    protected virtual IEnumerable<RecordEntry> GetEntries()
    {
        // Earlier releases must see immediately that a run-once job has succeeded, and a partition has its own ledger.
        var isFrequent = Plan.Version is null && Term.Partition is null;
        yield return new("", Compose().ToJson(), isFrequent);
        if (_record.Runs.Count > 0)
            yield return new(PastRun.KeySuffix, PastRun.ToJson(_record.Runs), isFrequent);
        // The state has one succeeded version, so the list is needed only if there are more.
        if (Plan.Version is not null && Versions.Count > 1)
            yield return new(JobRecord.VersionsSuffix, JobRecord.ToJson(Versions));
        if (Plan.Control != JobControlRecord.None)
            yield return new(JobControlRecord.KeySuffix, Plan.Control.ToJson());
        // The copy waits for the end of the run, so that a crash cannot leave it without a state that repeats the run.
        if (Plan.KeyRequest > 0 && Current.Status != LeaderJobStatus.Running)
            yield return new(JobRecord.KeyRequestSuffix, FormattableString.Invariant($"{Plan.KeyRequest}"));
    }
}
