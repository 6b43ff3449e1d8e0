namespace AspireElection.Jobs;

/// <summary>The record of one job or service as a term changes it, and the ledger entries that store it.</summary>
/// <param name="Record">The record, whose state is not null.</param>
/// <param name="Plan">The latest plan.</param>
/// <param name="Node">The ID of the term's node.</param>
/// <param name="Term">The term's fencing token.</param>
internal sealed record RecordDraft(JobRecord Record, SavedPlan Plan, string Node, long Term)
{
    public JobState State => Record.State!;

    /// <summary>The state before the current attempt, to which a skipped one returns.</summary>
    public JobState? BeforeRun { get; init; }

    public RunningRetry? RunningRetry { get; init; }

    /// <summary>A list that did not fit into the ledger. An empty one is stored instead, until it changes.</summary>
    public UnfinishedList? Dropped { get; init; }

    /// <summary>A backlog that did not fit into the ledger. It is stored as one span, until it changes.</summary>
    public Backlog? Compacted { get; init; }

    /// <summary>The list to store.</summary>
    public UnfinishedList Unfinished => ReferenceEquals(Dropped, Record.Unfinished)
        ? Record.Unfinished with { Runs = [] }
        : Record.Unfinished;

    public RecordDraft With(JobState state) => this with { Record = Record with { State = state } };

    public RecordDraft Start(DateTimeOffset now, bool keepsError) => With(State with
    {
        Status = LeaderJobStatus.Running,
        LastRun = now,
        LastTerm = Term,
        LastNode = Node,
        LastError = keepsError ? State.LastError : null,
        Progress = null,
    });

    public JobState Finish(JobResult result) => State.WithFinishedRun(result.Duration) with
    {
        Status = result.Outcome == RunOutcome.Failed ? LeaderJobStatus.Failed : LeaderJobStatus.Waiting,
        LastError = ErrorText.Truncate(result.Text, JobState.MaxErrorLength),
    };

    /// <summary>Returns a history entry of this term that has no outcome yet.</summary>
    public PastRun Describe(DateTimeOffset started) =>
        new() { Started = started, Node = Node, Term = Term, Outcome = "" };

    public PastRun Describe(DateTimeOffset started, JobResult result, string outcome) => Describe(started) with
    {
        Version = Plan.Version,
        Outcome = outcome,
        DurationMs = Math.Round(result.Duration.TotalMilliseconds, 3),
        Error = ErrorText.Truncate(result.Text, PastRun.MaxErrorLength),
        ErrorType = ErrorText.Truncate(result.ErrorType, PastRun.MaxErrorLength),
        Site = result.Site?.Id,
        TraceId = result.TraceId,
        ReturnedAfterCancellation = result.ReturnedAfterCancellation,
    };

    /// <summary>Returns the state with the plan, as it is stored.</summary>
    public JobState Compose()
    {
        var plan = Plan with
        {
            RunningRetry = RunningRetry is { IsBackfill: false, IsOwed: false } ? RunningRetry : null,
            RunningBackfill = RunningRetry is { IsBackfill: true } ? RunningRetry : null,
            RunningOwed = RunningRetry is { IsOwed: true } ? RunningRetry : null,
            Backlog = GetBacklogToStore(),
        };
        var state = State with
        {
            Schedule = Plan.Schedule ?? State.Schedule,
            NextRun = Plan.NextRun ?? Plan.HeldUntil,
            RunRequest = Plan.StartedRequest,
            Plan = plan,
        };
        if (state.Schedule == JobState.ServiceSchedule)
            return state with { Interrupted = Plan.Crashes };

        if (!Record.Versions.Contains(Plan.Version))
            return state;

        state = state with { DoneVersion = state.DoneVersion ?? Plan.Version };
        return state.Status == LeaderJobStatus.Waiting ? state with { Status = LeaderJobStatus.Done } : state;
    }

    public IEnumerable<RecordEntry> GetEntries(bool isPartition)
    {
        // A run-once job is rarely written, and a partition has its own ledger.
        var isFrequent = Plan.Version is null && !isPartition;
        if (Record.Unfinished.Term > 0)
            yield return new(UnfinishedList.KeySuffix, Unfinished.ToJson(), isFrequent);

        // If the plan were lost, a stale copy would repeat the occurrences that it shows as owed.
        if (Record.HasSupersededCopy)
            yield return new(BacklogCopy.KeySuffix, BacklogCopy.Cleared, isFrequent);

        yield return new("", Compose().ToJson(), isFrequent);
        if (Record.Runs.Count > 0)
            yield return new(PastRun.KeySuffix, PastRun.ToJson(Record.Runs), isFrequent);

        if (Record.ErrorSites is { } sites)
            yield return new(ErrorSite.KeySuffix, ErrorSite.ToJson(sites));

        if (Plan.Version is not null && NeedsVersionList())
            yield return new(JobRecord.VersionsSuffix, JobRecord.ToJson(Record.Versions));

        if (Plan.Control != JobControlRecord.None)
            yield return new(JobControlRecord.KeySuffix, Plan.Control.ToJson());
    }

    /// <summary>
    /// Whether the succeeded versions of a run-once job need a separate entry. A forgotten version would run again
    /// after a rollback. Readers also find versions in the run history, and the latest one in the state.
    /// </summary>
    private bool NeedsVersionList()
    {
        if (Record.Versions is not [var only])
            return Record.Versions.Count > 1;

        if (only == Plan.Version)
            return false;

        // A crash between two writes can leave the state as the only record of the earlier version, and the success of
        // the plan's version will replace it there.
        var historyShowsSuccess = Record.Runs.Any(run => run.HasSucceeded && run.Version == only);
        return !historyShowsSuccess;
    }

    /// <summary>
    /// Readers derive a missing backlog from the list and the copy, which can be stale. Work that has either therefore
    /// stores its backlog even if that is empty, and whatever its schedule has become.
    /// </summary>
    private Backlog? GetBacklogToStore()
    {
        var canBeDerived = Record.Unfinished.Term > 0 || Record.Copy is not null;
        var backlog = Plan.Backlog ?? (canBeDerived ? Record.Backlog : null);
        return backlog == Compacted ? backlog?.Compact() : backlog;
    }
}
