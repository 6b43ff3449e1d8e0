namespace AspireElection.Partitions;

/// <summary>Partitions that went from one node to another at about the same time.</summary>
/// <param name="At">When the planning node noticed the last of them, by its wall clock.</param>
/// <param name="From">The previous owner.</param>
/// <param name="To">The new owner.</param>
/// <param name="Count">The number of partitions.</param>
/// <param name="IsFailover">True if the previous owner failed, and false if it handed the partitions over.</param>
public sealed record PartitionMove(DateTimeOffset At, CandidateId From, CandidateId To, int Count, bool IsFailover);
