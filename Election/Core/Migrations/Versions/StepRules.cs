namespace AspireElection.Migrations;

/// <summary>What the store records about a versioned step.</summary>
internal enum StepInStore
{
    Absent,

    /// <summary>The step has returned after its lease was lost, which its database could not record.</summary>
    InDoubt,

    /// <summary>A success that has not been copied to the database, as one of an earlier release.</summary>
    Unmarked,

    /// <summary>A success that the database has refused to record.</summary>
    StoreOnly,

    /// <summary>A success that the database had recorded too.</summary>
    Marked,
}

/// <summary>What the step's database records about it.</summary>
internal enum StepInDatabase
{
    /// <summary>The step's service is no database client, or its dialect is unknown.</summary>
    Unsupported,
    Absent,

    /// <summary>The database was found empty, or an operator has decided that the step must run.</summary>
    Owed,

    /// <inheritdoc cref="StepOutcome.InDoubt"/>
    InDoubt,

    /// <summary>Only <see cref="StepTables.Shared"/> has the success, so it may be another deployment's.</summary>
    Shared,

    /// <summary>The success is recorded only under the identity that the step had before it received a name.</summary>
    Inherited,
    Succeeded,
}

internal enum StepVerdict
{
    Done,

    /// <summary>The step has succeeded, which remains to be recorded in its database.</summary>
    Unrecorded,
    Pending,

    /// <summary>The database has been replaced. A restored dump may have the step's changes without its row.</summary>
    Unclear,

    /// <summary>The shared table has this deployment's success, which counts unless the schema is new.</summary>
    SharedAndStored,

    /// <summary>The shared table has a success that the store lacks, so nothing shows whose it is.</summary>
    OnlyShared,

    /// <inheritdoc cref="StepOutcome.InDoubt"/>
    InDoubt,
}

/// <summary>Decides whether a versioned step runs, without side effects.</summary>
internal static class StepRules
{
    public static StepVerdict Decide(StepInStore store, StepInDatabase database) => (store, database) switch
    {
        (_, StepInDatabase.Succeeded) => StepVerdict.Done,
        (_, StepInDatabase.Inherited) => StepVerdict.Unrecorded,
        (StepInStore.InDoubt, _) or (_, StepInDatabase.InDoubt) => StepVerdict.InDoubt,
        (StepInStore.Absent, StepInDatabase.Shared) => StepVerdict.OnlyShared,
        (StepInStore.Marked, StepInDatabase.Shared) => StepVerdict.SharedAndStored,
        (StepInStore.Absent, _) or (_, StepInDatabase.Owed) => StepVerdict.Pending,
        (StepInStore.StoreOnly, _) or (_, StepInDatabase.Unsupported) => StepVerdict.Done,
        (StepInStore.Unmarked, _) => StepVerdict.Unrecorded,
        _ => StepVerdict.Unclear,
    };
}
