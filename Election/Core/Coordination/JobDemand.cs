using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Whether a caller that needs a job's result can count on a run.</summary>
internal enum RunOutlook
{
    /// <summary>No run starts soon, unless one is requested.</summary>
    Idle,

    /// <summary>A run is due or requested. It starts if there is a leader whose build has the job.</summary>
    Expected,

    /// <summary>The leader runs the job, or a run-once job that comes before it.</summary>
    Running,

    /// <summary>The job is paused or disabled.</summary>
    Suspended,
    Failing,
}

/// <param name="Outlook">What the store showed.</param>
/// <param name="LastRequest">The ID of the job's latest run request at that time, or 0.</param>
internal sealed record JobObservation(RunOutlook Outlook, long LastRequest);

/// <summary>
/// Serves a caller on any node that needs the result of an interval job, but can do without it. Unlike
/// <see cref="JobWait"/>, it never moves the leadership.
/// </summary>
internal sealed class JobDemand(Candidate node, string job)
{
    private ElectionContext Context => node.Context;

    private Workload Workload => node.Work.Prepare();

    /// <summary>Whether the migrations of this build, if it has any, are known to have succeeded.</summary>
    public bool IsMigrated => Workload.Migrator is not { State: MigrationState.Pending };

    /// <summary>Why the migrations have not succeeded, if an attempt of this node has failed.</summary>
    public string? MigrationError => Workload.Migrator?.LastError;

    /// <summary>Runs a wait, during which the node campaigns for the job even if its host has not started.</summary>
    /// <param name="wait">Receives a task that completes when the migrations of this build have succeeded.</param>
    /// <param name="cancellationToken">Ends the wait for the migrations.</param>
    public Task CampaignDuringAsync(Func<Task, Task> wait, CancellationToken cancellationToken)
    {
        var startup = node.Work.Startup!;
        var canElect = !startup.IsPending || !StoreCapabilities.Of(node.Store).NeedsListener;
        if (!canElect)
            return wait(Workload.Migrator?.Migrated ?? Task.CompletedTask);

        var work = Workload.Find(job)!;
        return startup.SuperviseAsync(node, StartAndWaitAsync, cancellationToken);

        Task StartAndWaitAsync(CancellationToken token) =>
            wait(node.Work.StartForAsync(work, Workload.Migrator?.RequireAsync().WaitAsync(token)));
    }

    public async Task<JobObservation> ObserveAsync(CancellationToken cancellationToken)
    {
        var entries = await Context.Store.ReadAsync(Context.Election, JobState.KeyPrefix, cancellationToken)
            .WithTimeout(RequestTimeout.Max, Context.Clock, cancellationToken);
        var commands = await JobCommands.ReadOrNoneAsync(Context.Store, Context.Election, cancellationToken);
        var outlook = IsRunning(entries)
            ? RunOutlook.Running
            : FindOutlook(new(RecordReader.Read(entries, job), commands.For(job)(null)));
        return new(outlook, commands.RunRequestOf(job)?.Id ?? 0);
    }

    /// <summary>Requests a run, unless any node has done so since the observation.</summary>
    public Task RequestRunAsync(JobObservation observation, CancellationToken cancellationToken) =>
        node.Work.Operator.RunUnlessRequestedAsync(job, observation.LastRequest, cancellationToken);

    private bool IsRunning(IReadOnlyDictionary<string, string> entries) => Workload.Unpartitioned
        .Where(work => work.Name == job || work.Schedule is { HoldsBackOtherWork: true })
        .Select(work => RecordReader.Read(entries, work.Name).State)
        .Any(state => state?.Status == LeaderJobStatus.Running && state.LastTerm == node.Work.LeaderTerm);

    private RunOutlook FindOutlook(ObservedJob observed)
    {
        // The next leader repeats a run that its predecessor has left open.
        if (observed.IsRunning)
            return RunOutlook.Expected;

        if (observed.Record.Control.IsDisabled || observed.IsPaused)
            return RunOutlook.Suspended;

        if (observed.IsDown)
            return RunOutlook.Failing;

        var state = observed.Record.State;
        // The leader polls for requests once per retry period, so a request would only repeat an earlier run.
        var isDue = state is null || state.NextRun <= Workload.Context!.Clock.GetUtcNow() + Context.Times.RetryPeriod;
        return isDue || observed.HasWaitingRequest ? RunOutlook.Expected : RunOutlook.Idle;
    }
}
