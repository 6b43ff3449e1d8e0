using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>
/// Serves a caller on any node that needs the result of an interval job, but can do without it. Unlike
/// <see cref="JobWait"/>, it never moves the leadership.
/// </summary>
internal sealed class JobDemand(Candidate node, string job)
{
    /// <summary>In a failover, a candidate acquires the free lease within this time.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(5);

    private ElectionContext Context => node.Context;

    private Workload Workload => node.Work.Prepare();

    /// <summary>A standby or excluded node never migrates, and serves its requests on the existing schema.</summary>
    public bool AwaitsMigrations => Workload.Migrator is { IsPending: true } && !node.Standby && !IsExcluded;

    /// <inheritdoc cref="LocalNode.IsExcluded"/>
    public bool IsExcluded => Context.Node.IsExcluded;

    /// <summary>Whether there is no leader by intent: in a test, or in a deployment on standby.</summary>
    public bool ExpectsNoLeader => StoreCapabilities.Of(node.Store).IsLeftLeaderless?.Invoke() ??
        (node.Standby && node.Leader is null && node.Loop.Observer.FreeFor >= FailoverTime);

    public Task Migrated => Workload.Migrator?.Migrated ?? Task.CompletedTask;

    /// <summary>Whether the caller is a migration step or a run-once job, behind which a run would be queued.</summary>
    public bool IsHeldBackByCaller
    {
        get
        {
            if (RunningCode.Caller?.Context is { Node.Purpose: CandidatePurpose.Migrations } lease)
                return lease.Host == Context.Host;

            return JobAttempt.CallingJob is { Schedule.HoldsBackOtherWork: true } caller &&
                Workload.Slots.Any(slot => slot.Definition == caller && slot.IsBusy);
        }
    }

    /// <summary>The schedule that is in effect on this node, or null if its build does not have the job.</summary>
    public JobSchedule? Schedule => Workload.Find(job)?.Schedule;

    /// <summary>The ID of the latest run request that this node's scheduler knows, or 0.</summary>
    public long KnownRequest => Workload.Context!.Commands.For(Workload.Find(job)!).Request;

    /// <summary>Why the migrations have not succeeded, if an attempt of this node has failed.</summary>
    public string? MigrationError => Workload.Migrator?.LastError;

    /// <summary>Runs a wait, during which the node campaigns for the job even if its host has not started.</summary>
    public async Task CampaignDuringAsync(Func<Task> wait)
    {
        var isEarly = Context.Host.IsPending;
        var canElect = !isEarly || !StoreCapabilities.Of(node.Store).NeedsListener;
        if (!canElect || Workload.Find(job) is not { } work)
        {
            await wait();
            return;
        }

        // A request that the host still serves during its shutdown needs the result too.
        await (isEarly ? node.Lifetime.WaitAsync(_ => StartAndWaitAsync(), default) : StartAndWaitAsync());

        Task StartAndWaitAsync()
        {
            if (AwaitsMigrations)
                _ = Workload.Migrator!.RequireAsync();

            node.Work.StartFor(work);
            return wait();
        }
    }

    public async Task<JobObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        using var call = Context.Threads.Isolate(cancellationToken);
        var entries = await Context.Store.ReadAsync(Context.Election, JobState.KeyPrefix, call.Token)
            .WithTimeout(RequestTimeout.Max, Context.Clock, call.Token);
        var commands = await JobCommands.ReadOrNoneAsync(Context.Store, Context.Election, call.Token);
        var observed = new ObservedJob(RecordReader.Read(entries, job), commands.For(job)(null));
        if (JobCatalog.From(entries) is { } catalog && LacksJob(catalog))
            return new(RunOutlook.Absent, observed, RunningFor: null);

        if (FindRun(entries) is { } run)
            return new(RunOutlook.Running, observed, Workload.Context!.Clock.GetUtcNow() - run.LastRun);

        return new(FindOutlook(observed), observed, RunningFor: null);
    }

    /// <summary>Requests a run, unless any node has done so since an observation. Returns the request's ID.</summary>
    public async Task<long> RequestRunAsync(
        JobObservation? unlessSince, Action<long>? onStored, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        using var call = Context.Threads.Isolate(cancellationToken);
        return await node.Work.Operator.DemandRunAsync(job, unlessSince?.LastRequest, onStored, call.Token);
    }

    /// <summary>Lets a leader find a new request before its next poll. Never throws.</summary>
    public async Task<bool> ReadRequestsAsync() =>
        node.IsLeader && await Workload.Context!.Commands.TryReadAsync(CancellationToken.None);

    private bool LacksJob(JobCatalog catalog) => catalog.Term == node.Work.LeaderTerm && !catalog.Jobs.ContainsKey(job);

    /// <summary>Finds the current leader's run of the job, or of a run-once job that holds it back.</summary>
    private JobState? FindRun(IReadOnlyDictionary<string, string> entries) => Workload.Unpartitioned
        .Where(work => work.Schedule is { HoldsBackOtherWork: true })
        .Select(work => work.Name)
        .Prepend(job)
        .Select(name => RecordReader.Read(entries, name).State)
        .FirstOrDefault(state => state?.Status == LeaderJobStatus.Running && state.LastTerm == node.Work.LeaderTerm);

    private RunOutlook FindOutlook(ObservedJob observed)
    {
        // The next leader repeats a run that its predecessor has left open.
        if (observed.IsRunning)
            return RunOutlook.Expected;

        if (observed.Record.Control.IsDisabled || observed.IsPaused)
            return RunOutlook.Suspended;

        if (observed.IsDown)
            return RunOutlook.Failing;

        if (observed.Record.IsUnreadable && !observed.HasWaitingRequest)
            return RunOutlook.Idle;

        var state = observed.Record.State;
        // The leader polls for requests once per retry period, so a request would only repeat an earlier run.
        var isDueBeforeNextPoll =
            state is null || state.NextRun <= Workload.Context!.Clock.GetUtcNow() + Context.Times.RetryPeriod;
        return isDueBeforeNextPoll || observed.HasWaitingRequest ? RunOutlook.Expected : RunOutlook.Idle;
    }
}
