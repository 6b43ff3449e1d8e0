using AspireElection.Migrations;
using AspireElection.Partitions;

namespace AspireElection.Jobs;

/// <summary>Fills in the <see cref="WorkFacts"/> of this node's work, from its memory and from the store.</summary>
internal sealed class NodeFacts(Candidate node, WorkloadController controller, WorkContext context, MissingWork missing)
{
    private const string SlowStart =
        "its start has taken more than a minute, or waits for another service or an earlier instance";

    private readonly DateTimeOffset _startedAt = context.Clock.GetUtcNow();

    private Workload Workload => controller.Workload;

    /// <param name="reading">The latest read of the store, or null.</param>
    public IEnumerable<WorkFacts> Collect(WorkReading? reading)
    {
        if (Workload.Migrator is { } migrator)
            yield return OfMigrations(migrator);

        foreach (var slot in Workload.Leader?.Slots ?? [])
            yield return OfLeaderWork(slot, reading);

        foreach (var partitions in Workload.Partitions?.Nodes ?? [])
            yield return OfPartitions(partitions);
    }

    private static WorkKind KindOf(WorkDefinition work) => work.Schedule switch
    {
        null => WorkKind.Service,
        { IsManual: true } => WorkKind.ManualJob,
        _ => WorkKind.ScheduledJob,
    };

    private WorkFacts OfMigrations(Migrator migrator)
    {
        var error = Workload.MigrationFailure;
        var lease = new LeaseFacts
        {
            Signals = migrator.Slot.Signals,
            Outcomes = new() { IsDown = error is not null, Error = error },
        };
        return new(MigrationJob.JobName, WorkKind.Migrations, [lease]);
    }

    private WorkFacts OfLeaderWork(WorkSlot slot, WorkReading? reading)
    {
        var work = slot.Definition;
        var state = reading?.Find(work.Name);
        var leadership = node.Leadership;
        var isPaused = leadership is null ? state?.IsPaused == true : context.Commands.For(work).IsPaused;
        var lease = work is JobDefinition job
            ? OfLeaderJob(slot, job, leadership, reading)
            : OfLeaderService(slot, leadership, reading);
        lease = lease with { Signals = slot.Signals, LastSuccess = state?.LastSuccess };
        var missingFor = missing.GetTime(work, reading);
        return new(work.Name, KindOf(work), [lease])
        {
            IsSuspended = work.Override.IsDisabled || isPaused,
            IsStateUnknown = state is null,
            Missing = missingFor is { } time ? new(time, missing.Explain(work.Name, reading!)) : null,
            WaitingRuns = state?.NextRun <= context.Clock.GetUtcNow() ? 1 : 0,
        };
    }

    private LeaseFacts OfLeaderJob(WorkSlot slot, JobDefinition job, Leadership? leadership, WorkReading? reading)
    {
        var state = reading?.Find(job.Name);
        var current = slot.FindWorkOf(leadership) as ScheduledJob;
        var stored = state is { IsSuspended: false } ? state.View.Outcomes : Outcomes.None;
        return new()
        {
            Waiting = leadership is { StopReason: null } ? FindJobWait(slot, leadership) : null,
            // The leader does not read a record again that has been corrected or deleted.
            Outcomes = current is { HasUnreadableRecord: true } ? current.Outcomes : stored,
            WriteError = current?.WriteError,
            Expectation = state is null ? null : FindExpectation(job, state, reading!),
            Unfinished = state?.UnfinishedCount ?? 0,
        };
    }

    /// <summary>Only the leader reports that a service fails, but a follower also sees that it runs nowhere.</summary>
    private LeaseFacts OfLeaderService(WorkSlot slot, Leadership? leadership, WorkReading? reading) =>
        leadership is null ? OfServiceAsFollower(slot, reading) : OfServiceAsLeader(slot, leadership, reading);

    private LeaseFacts OfServiceAsLeader(WorkSlot slot, Leadership leadership, WorkReading? reading)
    {
        var service = slot.FindWorkOf(leadership) as SupervisedService;
        var wait = service is null ? leadership.Age : service.WaitingFor;
        // The time for which the service was paused is not a delay.
        var sinceResume = context.Clock.GetUtcNow() - reading?.Find(slot.Definition.Name)?.View.ResumedAt;
        if (sinceResume < wait)
            wait = sinceResume;

        return new()
        {
            IsOwn = true,
            Waiting = wait is { } duration ? new(duration, ExplainWait(slot, leadership)) : null,
            Outcomes = service?.Outcomes ?? Outcomes.None,
            LacksDeclaration = service?.Instance?.LacksDeclaration == true,
        };
    }

    private LeaseFacts OfServiceAsFollower(WorkSlot slot, WorkReading? reading)
    {
        var isReadingCurrent = reading is { IsOutdated: false } && reading.Term == node.Leader?.Term;
        if (!isReadingCurrent || node.Leader is not { } leader)
            return new();

        if (reading!.Find(slot.Definition.Name) is not { IsSuspended: false } state)
            return new();

        return new() { Waiting = StoredFacts.Of(state, leader, reading.At).Leases[0].Waiting };
    }

    /// <summary>Returns why a job waits, unless that is for its schedule, which the deadline covers.</summary>
    private Delay? FindJobWait(WorkSlot slot, Leadership leadership)
    {
        var current = Workload.Leader!.IsPlanned ? slot.Current : null;
        var hasNothingToDo = current is ScheduledJob { Plan.HasWork: false } &&
            !context.Commands.For(slot.Definition).RequestApplies;
        if (hasNothingToDo)
            return null;

        var waited = current is null ? leadership.Age : context.Clock.GetElapsedTime(current.Term.StartedAt);
        if (current is ScheduledJob job && FindCanceledPredecessor(job) is { } canceled)
            return new(waited, $"the Once job '{canceled.Name}' before it was canceled. Run or disable that job");

        if (current is { HasBegun: true })
            return null;

        return new(waited, ExplainWait(slot, leadership) ?? "a job's state cannot be written");
    }

    /// <summary>A canceled job has no problem itself, but later run-once jobs wait for its success.</summary>
    private ScheduledJob? FindCanceledPredecessor(ScheduledJob job)
    {
        var isPendingRunOnceJob = job.Plan is { Schedule.Version: not null, HasWork: true };
        if (!isPendingRunOnceJob || job.IsRunning)
            return null;

        return Workload.Leader!.Slots.TakeWhile(slot => slot != job.Slot)
            .Select(slot => slot.Current)
            .OfType<ScheduledJob>()
            .FirstOrDefault(earlier => earlier is { BlocksLaterJobs: true, IsVersionCanceled: true });
    }

    private string? ExplainWait(WorkSlot slot, Leadership leadership) => Workload switch
    {
        _ when leadership.StopReason is not null =>
            $"its leader is stopping, and waits for {node.Context.Code.DescribeRemaining(leadership)}",
        { Migrator.IsPending: true } => "the migrations have not succeeded",
        { Leader.IsPlanned: false } => "the job states cannot be read",
        _ when slot.Current is SupervisedService { Instance: not null } => SlowStart,
        _ when slot.IsBusy => "a run of an earlier term has not ended, and may be waiting for the network",
        { Leader.RunningFirst: { } first } => $"the Once job '{first.Definition.Name}' is running. If nothing " +
            $"depends on that job, add {nameof(JobSchedule.InBackground)}() to its schedule",
        _ when context.IsHeldBack(slot.Definition.Name) =>
            "nodes of another build still run partitions of that name. Finish the rollout",
        _ when !context.Admission(slot.Definition.Name) => "the host has not started",
        _ => null,
    };

    /// <summary>Returns by when the job must succeed, or null if no success is expected.</summary>
    private Expectation? FindExpectation(JobDefinition job, JobState state, WorkReading reading)
    {
        var term = controller.LeaderTerm;
        var hasNoRecord = state.View.IsInitial;
        var leaderLacksJob = hasNoRecord && term is not null;
        // A node that does not campaign expects nothing of a leader that lacks the job.
        var isExcused = state.IsPaused || (leaderLacksJob && context.Main.Node.IsPassive);
        var deadline = hasNoRecord ? job.GetFirstDeadline(_startedAt) : state.View.Deadline;
        if (isExcused || deadline is null)
            return null;

        if (job.Override.GracePeriod is { } grace)
            deadline = deadline with { GracePeriod = grace };

        // A job may have succeeded since the read, so its state says nothing about a later time while a node leads.
        var hasCurrentReading = term is not null && !reading.IsOutdated && context.Main.Health.Error is null;
        if (hasCurrentReading)
            return new(deadline, Now: reading.At, reading.Term);

        return new(deadline, Now: context.Clock.GetUtcNow(), term);
    }

    /// <summary>Each owner knows its partitions, and reading all of them would take a request for each.</summary>
    private WorkFacts OfPartitions(PartitionNode partitions)
    {
        var work = partitions.Service.Definition.Work;
        var now = context.Clock.GetUtcNow();
        var leases = partitions.Local.GetLeases().ConvertAll(lease => OfPartition(lease, now));
        if (FindLeaderWait(partitions) is { } wait)
            leases.Insert(0, new() { Waiting = wait });

        return new(work.Name, KindOf(work), leases)
        {
            IsSuspended = partitions.Service.IsPaused || work.Override.IsDisabled,
            WaitingRuns = (work as JobDefinition)?.RunLimit?.CountWaiting() ?? 0,
            Placement = work.Override.IsDisabled ? new() : OfPlacement(partitions),
        };
    }

    /// <summary>A wait for the leader of another build is expected for as long as a rollout may take.</summary>
    private static Delay? FindLeaderWait(PartitionNode partitions)
    {
        var service = partitions.Service;
        var isExpectedToStart = partitions.IsCurrent && service.IsEnabled &&
            service.Definition.Work.Schedule is not { IsManual: true };
        if (!isExpectedToStart || service.Gate.Wait is not { } wait)
            return null;

        var waited = service.Gate.WaitingFor;
        return wait.NeedsOtherLeader && waited < WorkDefinition.RolloutTime ? null : new(waited, wait.Reason);
    }

    /// <summary>Collects the reasons for which partitions may lack an owner.</summary>
    private PlacementFacts OfPlacement(PartitionNode partitions) => new()
    {
        // Requests that fail because this node's thread pool is starved say nothing about the store.
        IsStoreUnavailable = !partitions.IsCurrent && context.Main.Health is { Error: not null, IsStarved: false },
        AcquireError = partitions.Error,
        // The stored plan is not in use while the leader runs the work.
        PlanProblems = partitions.Service.Gate.Wait == LeaderWait.OtherKind ? [] : partitions.Map?.Problems ?? [],
        HasKeyError = partitions.Map?.HasKeyError == true,
    };

    private static LeaseFacts OfPartition(PartitionLease lease, DateTimeOffset now)
    {
        var leadership = lease.Candidate.Leadership;
        var current = lease.Slot.FindWorkOf(leadership);
        var job = lease.Intent == LeaseIntent.Close ? null : lease.LatestWork as ScheduledJob;
        var state = job?.State;
        if (lease.RemovedAt is not null)
            return new() { Key = lease.Key, Unfinished = state?.UnfinishedCount ?? 0 };

        // The job applies the end of its key's pause after this node has read it, and records it later still.
        var applied = job?.Plan.Control ?? JobControlRecord.None;
        var deadline = state?.View.Deadline?.NotBefore(applied.ResumedAt);
        return new()
        {
            Key = lease.Key,
            IsOwn = current is not null,
            IsPaused = lease.IsKeyPaused || applied.IsKeyPaused,
            Waiting = lease.Slot.Definition.IsService ? FindPartitionWait(lease, current as SupervisedService) : null,
            Signals = lease.Slot.Signals,
            Outcomes = current?.Outcomes ?? Outcomes.None,
            WriteError = (current as ScheduledJob)?.WriteError,
            Expectation = deadline is null ? null : new(deadline, now, leadership?.Token),
            LastSuccess = state?.LastSuccess,
            Unfinished = state?.UnfinishedCount ?? 0,
        };
    }

    /// <summary>Returns for how long an owned partition has waited for its service to start, or null.</summary>
    private static Delay? FindPartitionWait(PartitionLease lease, SupervisedService? service)
    {
        if (service is not null)
            return service.WaitingFor is { } waited ? new(waited, SlowStart) : null;

        if (lease.Candidate.Leadership is not { } held || lease.IsLeaving)
            return null;

        return new(held.Age, "its state or its keys cannot be read");
    }
}
