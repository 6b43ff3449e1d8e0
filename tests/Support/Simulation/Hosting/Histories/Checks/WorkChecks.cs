namespace AspireElection.Tests.Hosting.Histories;

/// <summary>Checks, whenever work begins, that it runs nowhere else and that its schema is ready.</summary>
internal sealed class WorkChecks(Deployment deployment)
{
    /// <summary>How long a process that resumes takes to notice that it has lost its lease.</summary>
    private static readonly long ReactionTime = Deployment.Ticks(0.1);

    public void OnBeginning(Execution execution)
    {
        if (execution.Kind != WorkKind.Migration)
            OnSchemaUsed(execution.Process, execution.Name);

        var others = deployment.Alive.SelectMany(process => process.Executions)
            .Where(other => other.IsRunning && other.Name == execution.Name);
        foreach (var other in others)
        {
            if (!MayOutlastLease(other) && !MayOutlastLease(execution))
                deployment.Fail(HostPromises.WorkDoesNotOverlap, $"{execution} began beside {other}");
        }
    }

    public void OnSchemaUsed(HostProcess process, string user)
    {
        var missing = process.Build.Changes.FirstOrDefault(change => !deployment.Database.Has(change));
        if (missing is not null && process.IsAlive)
            deployment.Fail(HostPromises.SchemaComesFirst, $"{user} on {process} did not wait for {missing}");
    }

    /// <summary>
    /// The limits that the guarantees state: a process can be frozen, a store can lose a lease, and work that was
    /// canceled can continue on a node that could not renew its lease.
    /// </summary>
    private bool MayOutlastLease(Execution execution)
    {
        var machine = execution.Process.Node.Host!;
        var wasJustFrozen = machine.IsPaused || machine.RunningSince > Math.Max(0, deployment.Now - ReactionTime);
        if (wasJustFrozen || deployment.Faults.HaveLostLeases(execution.StopRequestedAt ?? deployment.Now))
            return true;

        return execution.StopRequestedAt is { } since && deployment.Faults.HaveDisturbed(execution.Process, since);
    }
}
