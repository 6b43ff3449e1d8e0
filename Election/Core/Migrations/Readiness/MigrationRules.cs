namespace AspireElection.Migrations;

/// <summary>What a process may start, and what it does to get further.</summary>
internal readonly record struct MigrationDecision
{
    /// <summary>Whether the host may start, which it may also do during an outage of the database.</summary>
    public bool StartsHost { get; init; }

    /// <summary>Whether jobs, services and caches may start.</summary>
    public bool StartsWork { get; init; }

    /// <summary>Whether the database was up to date during the life of this process, so that a wait returns.</summary>
    public bool IsVerified { get; init; }

    /// <summary>Whether the process has nothing more to apply or to record.</summary>
    public bool IsSettled { get; init; }

    public bool ReadsStore { get; init; }

    public bool ChecksDatabase { get; init; }

    /// <summary>Whether to acquire the migration lease, and to run the steps under it.</summary>
    public bool Migrates { get; init; }
}

/// <summary>Decides whether the schema is ready, without side effects.</summary>
internal static class MigrationRules
{
    public static MigrationDecision Decide(MigrationFacts facts)
    {
        var isUpToDate = facts.Database == DatabaseFinding.UpToDate;
        var isSettled = facts.IsSettled || (isUpToDate && HasNothingToRecord(facts));
        var isVerified = isSettled || (isUpToDate && facts.Evidence == StepEvidence.Database);
        var checksDatabase = !isVerified && NeedsCheck(facts);
        // A process that is starting spends most of its time on JIT compilation, so concurrent work would delay it. And
        // each start of work reloads the database's types.
        var expectsResult = checksDatabase && facts.Database == DatabaseFinding.Unknown;
        var leavesStoreAlone = !facts.HasNodeStarted && !facts.HasRequest &&
            facts.Evidence == StepEvidence.Database && (expectsResult || isVerified);
        return new()
        {
            StartsHost = isVerified || facts.IsPassive || OutlastsOutage(facts),
            StartsWork = isSettled || (facts.IsRecorded && !expectsResult),
            IsVerified = isVerified,
            IsSettled = isSettled,
            ReadsStore = !leavesStoreAlone && (facts.HasRequest || (!isSettled && FollowsRecord(facts))),
            ChecksDatabase = checksDatabase,
            Migrates = !leavesStoreAlone && MayRun(facts) && (facts.HasRequest || (!isSettled && NeedsRun(facts))),
        };
    }

    /// <summary>
    /// A run that finds nothing pending still records its build's success, and after a rollback it clears the failure
    /// of the other build. A run that is in progress needs no clearing, and its lease must not delay this process.
    /// </summary>
    private static bool HasNothingToRecord(MigrationFacts facts)
    {
        if (facts.IsPassive)
            return facts.IsRecorded;

        if (facts.Evidence == StepEvidence.Run)
            return false;

        return facts.Store == StoreFinding.Unavailable ||
            (facts.IsRecorded && facts.Store is StoreFinding.Done or StoreFinding.Running);
    }

    private static bool NeedsCheck(MigrationFacts facts)
    {
        if (facts.Demand != SchemaDemand.Verification || facts.Database == DatabaseFinding.UpToDate)
            return false;

        var hasNoResult = facts.Database < DatabaseFinding.Unavailable;
        if (hasNoResult && facts.Evidence == StepEvidence.Database)
            return true;

        // A node that can run the steps does that instead of repeating its check.
        if (facts.IsPassive)
            return facts.IsRecorded;

        if (facts.Evidence == StepEvidence.Run)
            return false;

        return facts.Store == StoreFinding.Unavailable || (hasNoResult && facts.IsRecorded);
    }

    /// <summary>A build that has migrated before restarts while its database is down.</summary>
    private static bool OutlastsOutage(MigrationFacts facts)
    {
        var isFrozen = facts is { Database: DatabaseFinding.Stalled, Store: StoreFinding.Done or StoreFinding.NotDone };
        var isDown = isFrozen || facts.Database == DatabaseFinding.Unavailable;
        return isDown && facts.IsRecorded && facts.Evidence != StepEvidence.Run;
    }

    /// <summary>An idle follower has to reload the database's types after another node's run.</summary>
    private static bool FollowsRecord(MigrationFacts facts) =>
        facts.Demand == SchemaDemand.Verification || !facts.IsRecorded || facts.IsNew ||
        facts.Store == StoreFinding.Running;

    private static bool MayRun(MigrationFacts facts) => facts.HasReadRecord && !facts.IsPassive && !facts.IsBackingOff;

    private static bool NeedsRun(MigrationFacts facts) => facts.Demand switch
    {
        SchemaDemand.None => false,
        SchemaDemand.Success => !facts.IsRecorded,
        _ => !facts.IsRecorded || facts.Evidence == StepEvidence.Run || facts.Database >= DatabaseFinding.Unavailable,
    };
}
