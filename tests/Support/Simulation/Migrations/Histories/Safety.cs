using AspireElection.Migrations;

namespace AspireElection.Tests.Migrations.Histories;

/// <summary>Checks what must hold during any faults, whenever a step or work starts or a wait returns.</summary>
internal sealed class Safety(Rollout rollout)
{
    private readonly List<RunningStep> _running = [];
    private readonly HashSet<(Change Change, string Version)> _reliedOn = [];

    /// <summary>The steps that are in doubt, each with the <see cref="ModelDatabase.Demands"/> of that time.</summary>
    private readonly Dictionary<ModelStep, int> _doubts = [];

    /// <summary>The step counts as running until the result is disposed.</summary>
    public IDisposable OnStepStarted(RolloutProcess process, ModelStep started, Leadership lease)
    {
        var change = started.Change;
        rollout.Note($"{process} starts {change} in term {lease.Token}");
        var step = new RunningStep(process, lease, rollout.Now - process.Host.Clock.InTrueTime(lease.Age.Ticks));
        if (_running.Find(other => other.HoldsLease) is { } holder && step.HoldsLease && !MayOverlap(holder, step))
            rollout.History.Fail(Promises.AttemptsDoNotOverlap, $"{process} migrates beside {holder.Process}");

        if (process.PassiveSince < step.LeasedAt - TimeSpan.TicksPerMillisecond)
            rollout.History.Fail(Promises.PassiveNodesDoNotMigrate, $"{process} started {change}");

        var mayRepeat = !step.HoldsLease || rollout.History.StateLosses.Count > 0;
        if (change.Kind == StepKind.Versioned && _reliedOn.Contains((change, started.Version)) && !mayRepeat)
            rollout.History.Fail(Promises.VersionedStepsRunOnce, $"{process} repeated {change}");

        // The database's record holds even if the store has lost its own, unless the lease was lost with it.
        var isRecorded = rollout.Database.OutcomeOf(started) == StepOutcome.Succeeded;
        if (isRecorded && step.HoldsLease && !MayOverlap(step, step))
            rollout.History.Fail(Promises.VersionedStepsRunOnce, $"{process} repeated the recorded {change}");

        var isInDoubt = _doubts.Remove(started, out var demands);
        if (isInDoubt && (change.Kind == StepKind.Versioned || demands == rollout.Database.Demands))
            rollout.History.Fail(Promises.VersionedStepsRunOnce, $"{process} repeated the doubtful {change}");

        _running.Add(step);
        return new Undo(() => _running.Remove(step));
    }

    public void OnReturnedWithoutLease(ModelStep step) => _doubts[step] = rollout.Database.Demands;

    public void OnSchemaUsed(RolloutProcess process, string user)
    {
        _reliedOn.UnionWith(process.Steps.Select(step => (step.Change, step.Version)));
        foreach (var change in process.Build.Changes)
        {
            if (!rollout.Database.HadSince(change, 0))
                rollout.History.Fail(Promises.MigrationsComeFirst, $"{user} on {process} did not wait for {change}");
        }
    }

    public void OnWaitReturned(RolloutProcess process)
    {
        rollout.Note($"the wait of {process} returns");
        OnSchemaUsed(process, "the caller");
        var couldRunSteps = process.IsActiveSince(process.StartedAt);
        foreach (var change in process.Build.Changes)
        {
            var couldKnow = change.Kind == StepKind.Checked || (change.Kind == StepKind.Unchecked && couldRunSteps);
            // After a loss of data, a build's success can imply that of its steps.
            couldKnow |= change.Kind == StepKind.Recorded && couldRunSteps && rollout.History.StateLosses.Count == 0;
            if (couldKnow && !rollout.Database.HadSince(change, process.StartedAt))
                rollout.History.Fail(Promises.WaitsCheckTheDatabase, $"{process} is ready without {change}");
        }
    }

    public void OnRequestServed(RolloutProcess process, long requestedAt)
    {
        // Standby drops the requests of a node.
        if (!process.IsActiveSince(requestedAt))
            return;

        foreach (var change in process.Build.Changes.Where(change => change.Kind < StepKind.Versioned))
        {
            if (process.LastSuccessStartedAt.GetValueOrDefault(change, -1) < requestedAt)
                rollout.History.Fail(Promises.RunAgainRunsSteps, $"{process} did not repeat {change}");
        }
    }

    /// <summary>A lease that the store has lost does not hold, although its owner may still trust it.</summary>
    private bool MayOverlap(RunningStep one, RunningStep other)
    {
        // A grant can take almost a lease duration to reach its candidate.
        var grantedAfter = Math.Min(one.LeasedAt, other.LeasedAt) - rollout.Ticks(1);
        return rollout.History.DataLosses.Exists(loss => loss.At >= grantedAfter) ||
            Math.Max(one.Process.Host.LostLocksAt, other.Process.Host.LostLocksAt) >= grantedAfter;
    }

    private sealed record RunningStep(RolloutProcess Process, Leadership Lease, long LeasedAt)
    {
        public bool HoldsLease => Process.Host.IsAlive && Lease.IsTrusted;
    }
}
