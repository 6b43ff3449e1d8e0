using AspireElection.Jobs;

namespace AspireElection.Partitions;

/// <summary>One read of the job records in the main election's ledger.</summary>
/// <param name="Entries">The entries below <see cref="JobState.KeyPrefix"/>.</param>
/// <param name="Term">The leader's term when the read was sent, or null if there was no leader.</param>
/// <param name="IsTermNew">Whether this node has known of that term for less than a retry period.</param>
internal sealed record LeaderRecords(IReadOnlyDictionary<string, string> Entries, long? Term, bool IsTermNew)
{
    /// <summary>The work of the last leader that has listed it, or null.</summary>
    public JobCatalog? Catalog { get; } = JobCatalog.From(Entries);

    /// <summary>Whether the leader can write to the ledger, and has had the time to start its first job.</summary>
    public bool HasLeaderBegun => !IsTermNew && Term is not null && Catalog?.Term == Term;
}
