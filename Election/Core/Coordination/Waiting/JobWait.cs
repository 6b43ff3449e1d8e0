using AspireElection.Migrations;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Waits for a job that runs on the leader. If the leader's build does not have the job, this node requests a handover
/// to run it, and yields leadership again if the job cannot succeed soon.
/// </summary>
/// <param name="node">The candidate in the main election.</param>
/// <param name="work">What all work of the node shares.</param>
/// <param name="runner">The leader's work.</param>
/// <param name="job">The awaited job.</param>
/// <param name="request">The ID of a run request until whose end no earlier result counts, or null.</param>
internal sealed class JobWait(Candidate node, WorkContext work, WorkRunner runner, WorkDefinition job, long? request)
{
    /// <summary>A leader whose build has any job records its job catalog within this time.</summary>
    private static readonly TimeSpan CatalogTimeout = TimeSpan.FromSeconds(2);

    private readonly WaitLog _log = new(job.Name, node.Election, node.Context.Clock, node.Context.Logger);

    // Earlier run-once jobs run before the awaited job, so their failure also blocks it.
    private readonly WorkDefinition[] _required = runner.ListRequiredFor(job);
    private long? _request = request;
    private ObservedJob? _lastObserved;
    private IDisposable? _handoverRequest;
    private Task _yielding = Task.CompletedTask;
    private CancellationTokenSource? _obstacle;
    private (long Term, long Since) _leader;
    private int _failedHandovers;
    private long _nextRequestAt = long.MinValue;

    private JobSchedule Schedule => job.Schedule ?? JobSchedule.Manual;

    private ElectionContext Context => node.Context;

    private string? SkipAdvice =>
        job is JobDefinition { Job: MigrationJob } ? $". {HostMigrations.DatabaseAdvice}" : null;

    private TimeProvider Clock => Context.Clock;

    /// <summary>The maximum time that a leader needs to learn of a handover request from the heartbeats.</summary>
    private TimeSpan HandoverTime => Context.Times.LeaseDuration * 3;

    /// <summary>Whether this node leads only for the awaited job: by a handover, or before its host starts.</summary>
    private bool HoldsBackOtherWork => _handoverRequest is not null || Context.Node.Conduct.AdmittedJobs is not null;

    private bool ShouldYield => HoldsBackOtherWork && _yielding.IsCompleted && node.Loop.HasOtherCandidate;

    private bool IsRunningRequiredJob => runner.Slots.Any(slot => slot.IsBusy && _required.Contains(slot.Definition));

    private bool HasFailedHere =>
        runner.Slots.Any(slot => slot.Current is { Outcomes.IsDown: true } && _required.Contains(slot.Definition));

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var intervals = new PollIntervals(Context.Times.RetryPeriod);
        try
        {
            while (!await HasSucceededAsync(ended.Token))
                await Task.Delay(intervals.Next(), Clock, cancellationToken);
        }
        finally
        {
            _handoverRequest?.Dispose();
            await ended.CancelAsync();
            _obstacle?.Dispose();
        }
    }

    private async Task<bool> HasSucceededAsync(CancellationToken cancellationToken)
    {
        IReadOnlyDictionary<string, string> entries;
        JobRecord record;
        try
        {
            entries = await Context.Store.ReadAsync(Context.Election, JobState.KeyPrefix, cancellationToken);
            record = RecordReader.Read(entries, job.Name);
            await FollowRequestAsync(record, cancellationToken);
        }
        catch (StoreUnavailableException unavailable)
        {
            _log.Report($"the store is unavailable: {unavailable.Message}");
            return false;
        }

        if (_request is null && ShowsSuccess(record))
            return true;
        if (job.Override.IsDisabled)
            throw new InvalidOperationException(
                $"The job '{job.Name}' of election '{Context.Election}' is disabled by configuration, " +
                "so the wait for it would never end.");
        if (await new WaitObstacles(Context, _required).FindAsync(entries, cancellationToken) is { } obstacle)
        {
            YieldWithBackoff(obstacle, cancellationToken);
            return false;
        }

        await EndYieldAsync();
        var reason = ActInCurrentRole(entries, record, cancellationToken);
        _log.Report(reason);
        return false;
    }

    /// <summary>Requests or yields the leadership if the job needs that. Returns the reason for waiting.</summary>
    private string ActInCurrentRole(
        IReadOnlyDictionary<string, string> entries, JobRecord record, CancellationToken cancellationToken)
    {
        if (Context.Node.IsExcluded)
            return "the election belongs to another environment";

        if (Context.Node.IsPassive)
        {
            var role = Context.Node.IsObserver ? "an observer" : "on standby";
            return $"this node is {role}, so a leader with the same job must run it; {WaitLog.StatusOf(record.State)}";
        }

        if (node.Leadership is { } leadership)
            return ActAsLeader(leadership, entries, record, cancellationToken);

        return ActAsFollower(entries, record);
    }

    /// <exception cref="InvalidOperationException">The job was skipped.</exception>
    private bool ShowsSuccess(JobRecord record)
    {
        var hasSucceeded = new ObservedJob(record, default).HasSucceeded(Schedule);
        var isVersionDone = hasSucceeded && Schedule.IsRunOnce;
        if (record.IsSkipped && !isVersionDone)
            throw new InvalidOperationException(
                $"The job '{job.Name}' of election '{Context.Election}' was {record.State!.State}{SkipAdvice}");

        return hasSucceeded;
    }

    /// <summary>Forgets the request once its run has succeeded, so that the ordinary wait continues.</summary>
    /// <exception cref="InvalidOperationException">The run has ended without a success.</exception>
    private async Task FollowRequestAsync(JobRecord record, CancellationToken cancellationToken)
    {
        if (_request is not { } id)
            return;

        var observed = new ObservedJob(record, default);
        if (!observed.HasStarted(id))
        {
            var commands = await JobCommands.TryReadAsync(Context.Store, Context.Election, cancellationToken);
            if (commands is null)
                return;

            observed = observed with { Commands = commands.For(job.Name)(null) };
        }

        var outcome = observed.FindOutcome(id, _lastObserved);
        _lastObserved = observed;
        if (outcome is null)
            return;

        _request = null;
        if (outcome != PastRun.Done && !record.IsSkipped)
            throw new InvalidOperationException(DescribeEnd(outcome, record));
    }

    private string DescribeEnd(string outcome, JobRecord record)
    {
        var end = outcome == PastRun.Failed ? outcome : $"was {outcome}";
        var error = outcome == PastRun.Failed ? record.State?.LastError : null;
        return $"The requested run of job '{job.Name}' of election '{Context.Election}' {end}, and is not repeated. " +
            $"Call {nameof(Candidate.RunJobAsync)} to request another." +
            (error is null ? "" : $" Its error was: {error}");
    }

    /// <summary>Leaves the leadership to other candidates for as long as only an operator can end the wait.</summary>
    private void YieldWithBackoff(string obstacle, CancellationToken cancellationToken)
    {
        _log.Report(obstacle);
        // A pause lets a run finish, and a request runs a paused job.
        if (node.IsLeader && IsRunningRequiredJob)
            return;

        if (node.IsLeader && ShouldYield)
        {
            _obstacle ??= CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var reason = $"job '{job.Name}' cannot succeed: {obstacle}";
            _yielding = node.Core.YieldLeadershipAsync(reason, Timeout.InfiniteTimeSpan, _obstacle.Token);
        }

        WithdrawRequest();
    }

    private async Task EndYieldAsync()
    {
        using var obstacle = _obstacle;
        _obstacle = null;
        await (obstacle?.CancelAsync() ?? Task.CompletedTask);
    }

    /// <summary>
    /// Yields leadership if the awaited job has failed or is not due soon and this node blocks other work. Returns the
    /// reason for waiting.
    /// </summary>
    private string ActAsLeader(
        Leadership leadership,
        IReadOnlyDictionary<string, string> entries,
        JobRecord record,
        CancellationToken cancellationToken)
    {
        var failed = _required.Select(required => required.Name).FirstOrDefault(name =>
            new ObservedJob(RecordReader.Read(entries, name), default).HasFailedIn(leadership.Token));
        var cannotSucceedSoon = failed is not null || IsDueMuchLater(record);
        if (cannotSucceedSoon && ShouldYield)
        {
            WithdrawRequest();
            var backoff = new JobRetry { InitialDelay = HandoverTime, MaxDelay = HandoverTime * 30 }
                .GetDelay(++_failedHandovers);
            _nextRequestAt = Clock.After(backoff);
            _yielding = node.Core.YieldLeadershipAsync(
                failed is null ? $"job '{job.Name}' is not due yet" : $"job '{failed}' failed",
                backoff,
                cancellationToken);
        }

        var hasEarlierJobFailed = failed is not null && failed != job.Name;
        return hasEarlierJobFailed ? $"job '{failed}', which runs before it, failed" : Describe(record);
    }

    /// <summary>
    /// Requests a handover if the leader's build lacks the awaited job. Returns the reason for waiting.
    /// </summary>
    private string ActAsFollower(IReadOnlyDictionary<string, string> entries, JobRecord record)
    {
        if (node.Leader is not { } leader)
            return "there is no leader";
        if (LeaderHasJob(leader, entries, record) is not { } leaderHasJob)
            return Describe(record);
        if (leaderHasJob || IsDueMuchLater(record))
        {
            WithdrawRequest();
            return Describe(record);
        }

        if (HasFailedHere && WouldExit(leader, entries))
        {
            WithdrawRequest();
            return $"{Describe(record)}; this node does not request the leadership again, because a handover may " +
                $"end the process of {leader.NodeId}";
        }

        if (Clock.GetTimestamp() < _nextRequestAt)
            return $"{Describe(record)}; this node backs off before it requests the leadership again";
        _handoverRequest ??= node.Lifetime.RequestHandover();
        return $"the build of the leader, {leader.NodeId}, does not have this job or version, " +
            "so this node has requested a handover";
    }

    private static bool WouldExit(Leader leader, IReadOnlyDictionary<string, string> entries) =>
        JobCatalog.From(entries)?.Jobs.Keys.Select(name => RecordReader.Read(entries, name).State)
            .Any(state => state?.LastTerm == leader.Term && state.Plan is { EndsProcess: true }) == true;

    /// <summary>Returns whether the leader's build has the job, or null if it is too early to know.</summary>
    private bool? LeaderHasJob(Leader leader, IReadOnlyDictionary<string, string> entries, JobRecord record)
    {
        if (_leader.Term != leader.Term)
            _leader = (leader.Term, Clock.GetTimestamp());
        if (JobCatalog.From(entries) is { } catalog && catalog.Term == leader.Term)
            return catalog.Contains(job.Name, Schedule.Version);
        if (record.State?.Status == LeaderJobStatus.Running && record.State.LastTerm == leader.Term)
            return true;

        // A leader without any job may write no catalog.
        return Clock.GetElapsedTime(_leader.Since) < CatalogTimeout ? null : false;
    }

    /// <summary>
    /// Whether the awaited job's next run is so far away that leading until then would needlessly block the work of
    /// other builds.
    /// </summary>
    private bool IsDueMuchLater(JobRecord record) => NextRun(record) - work.Clock.GetUtcNow() > HandoverTime;

    /// <summary>Returns when the schedule next runs the job, or null if the job waits for no known time.</summary>
    private DateTimeOffset? NextRun(JobRecord record)
    {
        var isRunning = record.State?.Status == LeaderJobStatus.Running;
        var isDueNow = _request is not null || Schedule.IsRunOnce;
        if (isDueNow || isRunning)
            return null;

        if (record.State is { NextRun: { } planned } state && state.Schedule == Schedule.ToString())
            return planned;

        return Schedule.IsCron ? Schedule.NextAfter(work.Clock.GetUtcNow()) : null;
    }

    private string Describe(JobRecord record) =>
        IsDueMuchLater(record)
            ? $"{WaitLog.StatusOf(record.State)}; it is next due at {NextRun(record):u}"
            : WaitLog.StatusOf(record.State);

    private void WithdrawRequest()
    {
        _handoverRequest?.Dispose();
        _handoverRequest = null;
    }
}
