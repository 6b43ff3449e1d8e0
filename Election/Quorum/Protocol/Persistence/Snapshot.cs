namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>Replaces all entries up to <paramref name="Index"/>, which are committed (Raft paper, section 7).</summary>
/// <param name="Index">The index of the last included entry.</param>
/// <param name="Term">The term of the last included entry.</param>
/// <param name="Eligible">The voters as of the snapshot's last log entry.</param>
/// <param name="Data">The serialized state machine after the snapshot's last log entry was applied.</param>
internal sealed record Snapshot(long Index, long Term, IReadOnlyList<string> Eligible, byte[] Data);
