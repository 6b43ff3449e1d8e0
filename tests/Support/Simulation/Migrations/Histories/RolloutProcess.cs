using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Partitions;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>One process of a build: a real candidate with the real migrator, composed as in a host.</summary>
internal sealed class RolloutProcess
{
    private readonly Rollout _rollout;
    private long _leftStandbyAt = -1;

    public RolloutProcess(
        Rollout rollout, Node node, IElectionStore store, ElectionOptions options, SeededRandom random)
    {
        _rollout = rollout;
        Host = node.Host!;
        Build = rollout.Deployed[node.Index];
        StartedAt = rollout.Now;
        PassiveSince = options.Observer || options.Standby ? StartedAt : null;
        Work = new ModelWork(rollout, this);
        if (!options.Observer)
            options.WhileLeading.Add(Work.WhileLeadingAsync);

        Candidate = new Candidate(
            Tests.Histories.History.Election, store, options, null, new(Host.Clock, Host.Threads, random));
        Candidate.Work.Attach(() => CreateWorkload(options, random.Fork(1)));
        Candidate.Work.Prepare();
    }

    public Host Host { get; }

    public Build Build { get; }

    public Candidate Candidate { get; }

    public IReadOnlyList<ModelStep> Steps { get; private set; } = [];

    public ModelWork Work { get; }

    public long StartedAt { get; }

    /// <summary>Since when the process has been an observer or on standby, or null if it is active.</summary>
    public long? PassiveSince { get; private set; }

    public bool IsActive => PassiveSince is null;

    public int PendingWaits { get; private set; }

    public bool HasWaited { get; private set; }

    /// <summary>Whether the last step succeeded after the lease had ended, too late to record the success.</summary>
    public bool HasFinishedWithoutLease { get; set; }

    public Dictionary<Change, long> LastSuccessStartedAt { get; } = [];

    private bool IsStopping => !Host.IsAlive || _rollout.History.Nodes[Host.Node].IsLeaving;

    private Migrator Migrator => Candidate.Work.Workload.Migrator!;

    public VersionedStep IdentityOf(ModelStep step) => Migrator.VersionedSteps.IdentityOf(step);

    /// <summary>Returns the step for which the last error demands a new version, or null.</summary>
    public ModelStep? FindRefusedStep() => Steps.FirstOrDefault(step => step.VersionedName is not null &&
        Migrator.LastError == StepRefusals.LostLeaseWithoutTable(IdentityOf(step)).Message);

    public bool IsActiveSince(long time) => IsActive && _leftStandbyAt < time;

    /// <summary>Waits for the migrations, and starts the host when the wait returns or times out.</summary>
    public async Task WaitAndStartAsync(TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout, Host.Clock);
        await TryWaitAsync(limit.Token);
        Candidate.Lifetime.TryStart();
    }

    public void RunAgain() => Host.Post(_ => _ = RunAgainAsync(), null);

    public void SetStandby(bool isStandby) => Host.Post(_ => ApplyStandby(isStandby), null);

    public override string ToString() => $"node {Host.Node} ({Build.Name}{(IsActive ? "" : ", passive")})";

    private void ApplyStandby(bool isStandby)
    {
        if (Candidate.Context.Node.IsObserver || Candidate.Standby == isStandby)
            return;

        _rollout.Note($"{this} {(isStandby ? "enters" : "leaves")} standby");
        PassiveSince = isStandby ? _rollout.Now : null;
        if (!isStandby)
            _leftStandbyAt = _rollout.Now;

        Candidate.Standby = isStandby;
    }

    private async Task RunAgainAsync()
    {
        if (!IsActive)
            return;

        _rollout.Note($"{this} receives Run again");
        var requestedAt = _rollout.Now;
        await Candidate.RunJobAsync(MigrationJob.JobName);
        if (await TryWaitAsync(CancellationToken.None))
            _rollout.Safety.OnRequestServed(this, requestedAt);
    }

    private async Task<bool> TryWaitAsync(CancellationToken cancellationToken)
    {
        _rollout.Note($"{this} waits");
        HasWaited = true;
        PendingWaits++;
        try
        {
            await Candidate.WaitForJobAsync(MigrationJob.JobName, cancellationToken);
            _rollout.Safety.OnWaitReturned(this);
            return true;
        }
        catch (Exception exception)
        {
            var isCanceled = cancellationToken.IsCancellationRequested || IsStopping;
            if (exception is not OperationCanceledException || !isCanceled)
                _rollout.History.Fail(Promises.EveryWaitReturns, $"the wait of {this} threw {exception}");

            _rollout.Note($"the wait of {this} is canceled");
            return false;
        }
        finally
        {
            PendingWaits--;
        }
    }

    private Workload CreateWorkload(ElectionOptions options, SeededRandom random)
    {
        Steps = [.. Build.Changes.Select(change => new ModelStep(_rollout, this, change, random))];
        var migrations = Work.Define(new MigrationJob(Steps, clients: [], findCaches: () => []));
        var leaderWork = Work.DefineLeaderWork();
        var partitions = Work.DefinePartitions();
        var context =
            Candidate.Work.CreateContext([migrations, .. leaderWork, .. partitions.Select(p => p.Work)], Host.Clock);
        var election = new MigrationLease(MigrationLease.NameOf(Candidate.Election), Candidate.Core, options);
        var migrator = new Migrator(Candidate.Core, context, migrations, election, database: null);
        var runner = WorkloadFactory.AddLeaderWork(Candidate, context, leaderWork, migrator, options, new(100));
        var client = partitions.Count == 0 ? null : new PartitionClient(Candidate.Core, context, partitions);
        return new Workload(context, migrator, runner, client);
    }
}
