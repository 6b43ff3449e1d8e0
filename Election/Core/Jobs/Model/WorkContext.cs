namespace AspireElection.Jobs;

/// <summary>What all jobs and services under one lease need.</summary>
/// <param name="Election">The context of the election or partition that holds the lease.</param>
/// <param name="Main">The context of the main election, whose telemetry all partitions share.</param>
/// <param name="Clock">The clock by which work is due. A test may control it, unlike the election's clock.</param>
/// <param name="Commands">The node's commands.</param>
internal sealed record WorkContext(
    ElectionContext Election, ElectionContext Main, TimeProvider Clock, CommandFeed Commands)
{
    public ILedger Ledger { get; init; } = Election.Store;

    /// <summary>
    /// Whether the work of a name waits for work under another lease. Set before the candidate starts. When a wait
    /// ends, call <see cref="CommandFeed.WakeSchedulers"/>.
    /// </summary>
    public Func<string, bool> IsHeldBack { get; set; } = static _ => false;

    /// <summary>Null unless the node migrates tenants. Set before the candidate starts.</summary>
    public ITenantSchemas? Tenants { get; set; }

    /// <summary>Whether a job may start. Later admissions do not change the function's results.</summary>
    public Func<string, bool> Admission
    {
        get
        {
            var conduct = Election.Node.Conduct;
            return name => conduct.Admits(name) && !IsHeldBack(name);
        }
    }

    /// <summary>Called from any thread. Must not block.</summary>
    public Action<EndedRun>? OnRunEnded { get; init; }

    /// <summary>Null unless the application has a callback for failed runs.</summary>
    public FailureQueue? Failures { get; init; }
}
