namespace AspireElection.Migrations;

/// <summary>The input of <see cref="MigrationRules"/>.</summary>
internal readonly record struct MigrationFacts
{
    public StepEvidence Evidence { get; init; }

    public SchemaDemand Demand { get; init; }

    /// <summary>Whether the node is an observer or on standby.</summary>
    public bool IsPassive { get; init; }

    public bool HasNodeStarted { get; init; }

    /// <summary>Whether a run of all steps was requested, and has not succeeded yet.</summary>
    public bool HasRequest { get; init; }

    /// <summary>Whether an earlier decision was settled, or a run has succeeded that began after the demand.</summary>
    public bool IsSettled { get; init; }

    /// <summary>The first read creates the store's database, and shows which runs are too old to count.</summary>
    public bool HasReadRecord { get; init; }

    /// <summary>Whether any read has shown that this build's migrations have succeeded.</summary>
    public bool IsRecorded { get; init; }

    public StoreFinding Store { get; init; }

    public DatabaseFinding Database { get; init; }

    /// <summary>Whether the process is so new that another one may still migrate a replaced database.</summary>
    public bool IsNew { get; init; }

    /// <summary>Whether the delay after a failed run has not passed yet.</summary>
    public bool IsBackingOff { get; init; }
}

/// <summary>What shows that a build has nothing to apply.</summary>
internal enum StepEvidence
{
    /// <summary>The databases alone show it.</summary>
    Database,

    /// <summary>The databases show it together with the store's record.</summary>
    DatabaseAndRecord,

    /// <summary>Only a run shows it, because a step runs at each start.</summary>
    Run,
}

/// <summary>What the waiting code needs of the migrations. The demand only grows.</summary>
internal enum SchemaDemand
{
    None,

    /// <summary>A follower's work needs a success of its build, and the leader has had its turn.</summary>
    Success,

    /// <summary>The host, a caller or the leader needs a database that is up to date.</summary>
    Verification,
}

/// <summary>What the store has last responded about the latest run of any build.</summary>
internal enum StoreFinding
{
    Unknown,

    /// <summary>Reads have failed, or not returned, for several seconds.</summary>
    Unavailable,
    Done,
    Running,

    /// <summary>The run has failed or was interrupted, or there is none.</summary>
    NotDone,
}

/// <summary>What the databases have last responded.</summary>
internal enum DatabaseFinding
{
    /// <summary>No check has begun, or the first one has just begun.</summary>
    Unknown,
    Slow,

    /// <summary>The check takes so long that the database may be frozen, unless a run's locks block it.</summary>
    Stalled,
    Unavailable,

    /// <summary>Something is pending, or the check was refused, which a run reports.</summary>
    Pending,
    UpToDate,
}
