namespace AspireElection.Tests.Migrations.Histories;

/// <summary>Checks what must happen once the faults have ended. Times are in lease durations.</summary>
internal sealed class Recovery(Rollout rollout)
{
    /// <summary>Allows for several nodes that take turns at slow steps, each after the longest retry delay.</summary>
    private const double Limit = 40;

    /// <summary>Longer than the longest retry delay, so the work must outlast an attempt of a broken build.</summary>
    private const double SteadyTime = 3.5;

    private const double CheckInterval = 0.1;

    /// <summary>Whether an operator's deployment has replaced the processes that were being checked.</summary>
    private bool _isSuperseded;

    /// <summary>The active candidates whose steps succeed.</summary>
    private List<RolloutProcess> Capable => rollout.Alive.FindAll(p => p.IsActive && !p.Build.IsBroken);

    public void Check()
    {
        CheckProcesses();
        if (_isSuperseded)
            new Recovery(rollout).Check();
    }

    private void CheckProcesses()
    {
        Require(Promises.ShutdownEnds, FindStopping, holdsFor: CheckInterval);
        Require(Promises.EveryWaitReturns, () => FindWaiting(Capable));
        if (Capable.Count == 0)
            return;

        Require(Promises.WorkResumes, FindMissingWork, holdsFor: SteadyTime);
        foreach (var candidate in Capable.DistinctBy(process => process.Build))
        {
            var replicas = rollout.Alive.FindAll(process => process.Build == candidate.Build);
            if (!_isSuperseded && FindWaiting(replicas) is not null && NeedsOperator(candidate.Build))
                candidate.RunAgain();

            Require(Promises.EveryWaitReturns, () => FindWaiting(replicas));
        }
    }

    private static string? FindWaiting(List<RolloutProcess> processes) =>
        processes.Find(process => process.PendingWaits > 0) is { } waiting ? $"{waiting} still waits" : null;

    /// <summary>
    /// An observer or a node on standby cannot make another node migrate. Its wait needs "Run again" if the database
    /// was replaced, or if its build has only followers, which have no reason to migrate or to record a success again.
    /// </summary>
    private bool NeedsOperator(Build build)
    {
        var database = rollout.Database;
        var shown = build.Changes.Where(change => change.Kind is StepKind.Checked or StepKind.Recorded);
        if (shown.Any(change => database.HadSince(change, 0) && !database.Has(change)))
            return true;

        var candidates = Capable.FindAll(process => process.Build == build);
        if (candidates.Exists(process => process.Candidate.IsLeader))
            return false;

        var needsSchema = rollout.Partitions > 0 || candidates.Exists(process => process.HasWaited);
        var mayLackRecord = rollout.History.DataLosses.Count > 0 || candidates.Exists(p => p.HasFinishedWithoutLease);
        return !needsSchema || mayLackRecord;
    }

    private string? FindStopping() =>
        rollout.History.Nodes.FirstOrDefault(n => n.IsLeaving) is { } node ? $"node {node.Index} still runs" : null;

    private string? FindMissingWork()
    {
        var running = Capable.SelectMany(process => process.Work.Running).Distinct().ToList();
        if (running.Count < 1 + rollout.Partitions)
            return $"only [{string.Join(", ", running)}] run on {string.Join(", ", rollout.Alive)}";

        return Capable.Exists(p => p.Work.JobRanAt > rollout.Now - rollout.Ticks(1)) ? null : "the job does not run";
    }

    private void Require(string promise, Func<string?> findProblem, double holdsFor = 0)
    {
        var deadline = rollout.Now + rollout.Ticks(Limit);
        var lastProblemAt = rollout.Now;
        while (!_isSuperseded && rollout.Now <= lastProblemAt + rollout.Ticks(holdsFor))
        {
            rollout.Run(CheckInterval);
            _isSuperseded = rollout.TryReviseRefusedStep();
            if (findProblem() is not { } problem)
                continue;

            lastProblemAt = rollout.Now;
            if (rollout.Now > deadline)
                rollout.History.Fail(promise, problem);
        }
    }
}
