namespace AspireElection.Migrations;

/// <summary>The run that a process needs, which decides whether it can share another node's.</summary>
/// <param name="Version">The version of this build's migrations.</param>
/// <param name="AfterTerm">
/// The term of the last run that began before the need arose. That run proves nothing, because the database may have
/// been replaced since.
/// </param>
internal sealed record MigrationNeed(string Version, long AfterTerm)
{
    /// <summary>If set, this process must run every step itself, including the versioned ones.</summary>
    public RepeatRequest? Request { get; init; }

    /// <summary>Returns the state that other nodes' runs provide, or null if this process must still migrate.</summary>
    public MigrationState? FindSharedState(MigrationRecord record, MigrationProgress progress)
    {
        if (Request is not null)
            return null;

        if (record.HasSucceededSince(AfterTerm, Version))
            return MigrationState.Verified;

        // A follower that only needs the schema is also served by a run that was already in progress.
        if (progress is { Goal: MigrationState.Migrated, State: MigrationState.Migrated })
            return MigrationState.Migrated;

        return null;
    }
}
