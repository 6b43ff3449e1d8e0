using AspireElection.Jobs;

namespace AspireElection.Migrations;

/// <summary>What the migrator, its watch and its attempts share.</summary>
internal sealed record MigrationContext(
    CandidateCore Node,
    WorkContext Work,
    WorkSlot Slot,
    MigrationJob Job,
    MigrationReader Reader,
    MigrationProgress Progress,
    TypeReloader Types)
{
    /// <summary>False on an observer, and while this node is on standby.</summary>
    public bool MayMigrate => !Node.Context.Node.IsPassive;

    /// <summary>Polling for another node's run starts quickly, because most runs have nothing to do.</summary>
    public Backoff CreatePollBackoff() =>
        new(TimeSpan.FromMilliseconds(25), TimeSpan.FromMilliseconds(500), Node.Context.Random);
}
