using AspireElection.Partitions;
using AspireElection.Stores;
using AspireElection.Timing;
using static System.FormattableString;

namespace AspireElection.Jobs;

/// <summary>
/// Decides whether each job, service and partition of this node runs as scheduled, is suspended on purpose, or has a
/// problem. The health checks, the metrics, the log and the election page only present the result.
/// </summary>
internal sealed class WorkHealth(
    Candidate node, WorkloadController controller, WorkContext context, MissingWork missing)
{
    private const int MaxKeys = 3;

    private static readonly TimeSpan MaxStartTime = TimeSpan.FromMinutes(1);

    /// <summary>A run that honors its token has ended this long after its time limit.</summary>
    private static readonly TimeSpan MaxStopTime = TimeSpan.FromSeconds(5);

    private readonly DateTimeOffset _startedAt = context.Clock.GetUtcNow();

    private Workload Workload => controller.Workload;

    /// <param name="reading">The latest read of the store, or null.</param>
    public List<JobStanding> Assess(WorkReading? reading) =>
    [
        .. Workload.Migrator is { } migrator ? [AssessMigrations(migrator.Slot)] : Array.Empty<JobStanding>(),
        .. (Workload.Leader?.Slots ?? []).Select(slot => AssessLeaderWork(slot, reading)),
        .. (Workload.Partitions?.Nodes ?? []).Select(AssessPartitions),
    ];

    private JobStanding AssessMigrations(WorkSlot slot) => new(
        slot.Definition,
        Workload.Migrator is { Succeeded.IsCompleted: false, LastError: { } error }
            ? [new(ProblemReason.Failing, $"The migrations failed: {UntrustedText.Line(error)}")]
            : []);

    private JobStanding AssessLeaderWork(WorkSlot slot, WorkReading? reading)
    {
        var (work, state) = (slot.Definition, reading?.Find(slot.Definition.Name));
        var leadership = node.Leadership is { StopReason: null } held ? held : null;
        var isPaused = leadership is null ? state?.IsPaused == true : context.Commands.For(work).IsPaused;
        var isSuspended = work.Override.IsDisabled || isPaused;
        var missingFor = missing.GetTime(work, reading) - WorkDefinition.RolloutTime;
        TimeSpan? overdue = work is not JobDefinition job || state is null ? null
            : isSuspended || job.Schedule.IsManual ? TimeSpan.Zero
            : missingFor is { } beyond ? (beyond > TimeSpan.Zero ? beyond : TimeSpan.Zero)
            : GetOverdue(job, state, reading!);
        WorkProblem?[] problems =
        [
            IsHung(slot) ? Hung(work, "", waiting: state?.NextRun <= context.Clock.GetUtcNow() ? 1 : 0) : null,
            missingFor > TimeSpan.Zero
                ? new(ProblemReason.Missing, $"'{work.Name}' runs nowhere. {missing.Explain(reading!)}")
                : null,
            isSuspended || leadership is null ? null : FindOnLeader(slot, leadership),
            !isSuspended && !work.IsService && state is { IsFailing: true }
                ? new(ReasonOfFailure(work), $"The job '{work.Name}' failed: {ErrorOf(state)}", IsInStore: true)
                : null,
            overdue > TimeSpan.Zero ? Overdue(work, overdue.Value, "") with { IsInStore = true } : null,
        ];
        return new(work, [.. problems.OfType<WorkProblem>()]) { LastSuccess = state?.LastSuccess, Overdue = overdue };
    }

    private TimeSpan GetOverdue(JobDefinition job, JobState state, WorkReading reading)
    {
        // A job may have succeeded since the read, so its state says nothing about a later time while a node leads.
        var term = controller.LeaderTerm;
        var isCurrent = term is not null && !reading.IsOutdated && context.Main.Health.Error is null;
        // A node that does not campaign expects nothing of a leader that lacks the job.
        var isExpected = !state.IsPaused && !(state.IsInitial && term is not null && context.Main.Node.IsPassive);
        var deadline = !isExpected ? null : state.IsInitial ? job.GetFirstDeadline(_startedAt) : state.Deadline;
        if (job.Override.GracePeriod is { } grace && deadline is not null)
            deadline = deadline with { GracePeriod = grace };
        var (now, asOf) = isCurrent ? (reading.At, reading.Term) : (context.Clock.GetUtcNow(), term);
        return deadline?.GetOverdue(now, asOf) ?? default;
    }

    private WorkProblem? FindOnLeader(WorkSlot slot, Leadership leadership)
    {
        var (name, current) = (slot.Definition.Name, Workload.Leader!.IsPlanned ? slot.Current : null);
        if (current is SupervisedService service)
        {
            var condition = service.Error is null ? "has failed repeatedly" : "is not running";
            if ((service.Error ?? (service.IsFailing ? service.LastError : null)) is { } error)
                return new(ProblemReason.Failing, $"The service '{name}' {condition}: {UntrustedText.Line(error)}");
            if (service.StartingSince is not null)
                return IsSlowToStart(service) ? SlowStart(name, "") : null;
        }

        var waited = current is null ? leadership.Age : context.Clock.GetElapsedTime(current.Term.StartedAt);
        var hasNothingToDo = current is ScheduledJob { Plan.HasWork: false } &&
            !context.Commands.For(slot.Definition).RequestApplies;
        if (current is { HasBegun: true } || hasNothingToDo || waited <= MaxStartTime)
            return null;
        var cause = Workload switch
        {
            { Migrator.Recorded.IsCompleted: false } => "the migrations have not succeeded",
            { Leader.IsPlanned: false } => "the job states cannot be read",
            _ when slot.IsBusy => "a run of an earlier term ignores its cancellation token",
            { Leader.RunningFirst: { } first } => $"the Once job '{first.Definition.Name}' is running. If nothing " +
                $"depends on that job, add {nameof(JobSchedule.InBackground)}() to its schedule",
            _ when !context.Admission.Current(name) => "the host has not started",
            _ => "a job's state cannot be written",
        };
        return new(ProblemReason.Blocked, $"'{name}' has not started, because {cause}.");
    }

    /// <summary>Each owner knows its partitions, and reading all of them would take a request for each.</summary>
    private JobStanding AssessPartitions(PartitionNode partitions)
    {
        var (work, now) = (partitions.Service.Definition.Work, context.Clock.GetUtcNow());
        var leases = partitions.Local.GetLeases();
        var isActive = !partitions.Service.IsPaused && !work.Override.IsDisabled;
        var jobs = (
            from lease in leases
            let job = lease.Intent == LeaseIntent.Close ? null : lease.LatestWork as ScheduledJob
            where job is not null
            let state = job.State
            let time = isActive ? state.Deadline?.GetOverdue(now, lease.Candidate.Leadership?.Token) : null
            select (Lease: lease, state.LastSuccess, Overdue: time ?? default)).ToList();
        var overdue = jobs.Where(job => job.Overdue > TimeSpan.Zero).Select(job => job.Lease).ToList();
        var longest = jobs.Select(job => job.Overdue).DefaultIfEmpty().Max();
        var hung = leases.FindAll(lease => IsHung(lease.Slot));
        var failed = leases.FindAll(lease => isActive && lease.State.HasFailed());
        var starting = leases.FindAll(lease => isActive && lease.IsHeld && IsSlowToStart(lease.Slot.Current));
        WorkProblem?[] problems =
        [
            hung.Count > 0 ? Hung(work, KeysOf(hung), ((JobDefinition)work).RunLimit?.CountWaiting() ?? 0) : null,
            failed.Count > 0 ? Failed(work, failed) : null,
            starting.Count > 0 ? SlowStart(work.Name, KeysOf(starting)) : null,
            overdue.Count > 0 ? Overdue(work, longest, KeysOf(overdue)) : null,
            work.Override.IsDisabled ? null : FindInPlan(partitions),
        ];
        return new(work, [.. problems.OfType<WorkProblem>()])
        {
            IsPartitioned = true,
            LastSuccess = jobs.Min(job => job.LastSuccess),
            Overdue = work.IsService ? null : longest,
            OverduePartitions = work.IsService ? null : overdue.Count,
        };
    }

    private WorkProblem? FindInPlan(PartitionNode partitions)
    {
        var name = $"'{partitions.Service.Name}'";
        if (!partitions.IsCurrent && context.Main.Health is { Error: not null, IsStarved: false })
            return new(ProblemReason.Unowned, $"{name}: The store is unavailable, so partitions stop.", true);
        if (partitions.Error?.TrimEnd('.') is { } error)
            return new(ProblemReason.Blocked, $"{name}: This node cannot acquire its partitions: {error}.");
        if (partitions.Map is not { Problems.Count: > 0 } map)
            return null;
        var reason = map.HasKeyError ? ProblemReason.Failing : ProblemReason.Unowned;
        return new(reason, $"{name}: {string.Join(' ', map.Problems)}", IsInStore: true);
    }

    private bool IsHung(WorkSlot slot) => slot.HasOverrun(context.Clock.After(-MaxStopTime));

    private bool IsSlowToStart(ActiveWork? work) => work is SupervisedService { StartingSince: { } since } &&
        context.Main.Clock.GetElapsedTime(since) > MaxStartTime;

    private static ProblemReason ReasonOfFailure(WorkDefinition work) =>
        work.Schedule is { IsManual: false } ? ProblemReason.Failed : ProblemReason.Failing;

    private static string ErrorOf(JobState state) =>
        UntrustedText.Line(state.LastError) ?? "several nodes in a row failed while running it.";

    private static WorkProblem Failed(WorkDefinition work, List<PartitionLease> failed)
    {
        var error = failed[0].Slot.Current switch
        {
            SupervisedService service => service.Error ?? service.LastError,
            var job => job!.Error ?? ErrorOf(((ScheduledJob)job).State),
        };
        return new(
            ReasonOfFailure(work),
            Invariant($"'{work.Name}': {failed.Count} of this node's partitions failed. ") +
            $"The error{KeysOf(failed[..1])} is: {UntrustedText.Line(error)}");
    }

    private static WorkProblem Hung(WorkDefinition job, string keys, int waiting) => new(
        ProblemReason.Hung,
        Invariant($"The job '{job.Name}' hangs beyond its time limit{keys}, and {waiting} ") +
        $"{(waiting == 1 ? "run waits" : "runs wait")} for it. Restart this node, and pass the token to every call.");

    private static WorkProblem SlowStart(string service, string keys) => new(
        ProblemReason.Blocked,
        $"The service '{service}' is not running{keys}: its start has taken more than a minute, or waits for " +
        "another service or an earlier instance.");

    private static WorkProblem Overdue(WorkDefinition job, TimeSpan time, string keys) => new(
        ProblemReason.Overdue,
        Invariant($"The job '{job.Name}' is overdue by {Math.Ceiling(time.TotalSeconds)} s{keys}."));

    private static string KeysOf(List<PartitionLease> leases) =>
        $" for {string.Join(", ", leases.Take(MaxKeys).Select(lease => $"'{UntrustedText.Line(lease.Key, 64)}'"))}" +
        (leases.Count > MaxKeys ? Invariant($" and {leases.Count - MaxKeys} more partitions") : "");
}
