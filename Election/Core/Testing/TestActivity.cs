using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Testing;

/// <summary>What the jobs and the failure callbacks of a test's nodes are doing at one moment.</summary>
internal sealed class TestActivity
{
    private readonly HashSet<object> _busy = [];
    private readonly long _now;
    private long _passes;

    /// <param name="leader">The node that the test has made the leader, or null.</param>
    /// <param name="nodes">The parts of all nodes that can have partitions.</param>
    /// <param name="now">The timestamp of the clock by which jobs are due.</param>
    public TestActivity(Candidate? leader, IEnumerable<PartitionNode> nodes, long now)
    {
        _now = now;
        if (leader is { IsLeader: true, Work.Workload: { Context: { } context } work })
        {
            // Pending migrations hold back the leader's work for as long as they fail.
            if (work is { Leader: { } runner, Migrator: null or { IsPending: false } })
                Add(runner);

            Add(context.Failures);
        }

        foreach (var node in nodes)
        {
            var leases = node.Service.Definition.Work.IsService ? [] : node.Local.GetLeases();
            foreach (var lease in leases.Where(lease => lease.IsHeld))
                Add(lease.Runner);

            Add(node.Service.Work.Failures);
        }
    }

    /// <summary>The jobs and the queues of callbacks that have something to do.</summary>
    public IReadOnlySet<object> Busy => _busy;

    /// <summary>Changes when anything in <see cref="Busy"/> makes progress.</summary>
    public (int Count, long Passes) Progress { get; private set; }

    /// <summary>The earliest timestamp at which a job that is idle becomes due.</summary>
    public long NextDueAt { get; private set; } = long.MaxValue;

    /// <summary>Whether nothing has happened since an earlier moment.</summary>
    public bool IsSameAs(TestActivity earlier) => _passes == earlier._passes && Progress == earlier.Progress;

    private void Add(WorkRunner runner)
    {
        if (!runner.IsPlanned)
            AddBusy(runner, passes: 0);

        foreach (var scheduler in runner.Schedulers)
        {
            var dueAt = scheduler.IdleUntil;
            var passes = scheduler.Passes;
            _passes += passes;
            if (dueAt > _now)
            {
                NextDueAt = Math.Min(NextDueAt, dueAt.Value);
                continue;
            }

            // A timer has whole milliseconds, so it may not have fired yet.
            if (dueAt is not null)
                scheduler.Wake();

            AddBusy(scheduler.Jobs is [var job, ..] ? job.Slot.Definition : runner, passes);
        }
    }

    private void Add(FailureQueue? failures)
    {
        if (failures is { Count: > 0 and var count })
            AddBusy(failures, count);
    }

    private void AddBusy(object work, long passes)
    {
        _busy.Add(work);
        Progress = (Progress.Count + 1, Progress.Passes + passes);
    }
}
