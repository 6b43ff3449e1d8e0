namespace AspireElection;

/// <summary>
/// Identifies one period of leadership. Renewals, releases and fenced writes take a term rather than a node, so an old
/// term can never affect a newer one, even on the same node.
/// </summary>
/// <param name="Election">The name of the election.</param>
/// <param name="Candidate">The candidate that holds the term.</param>
/// <param name="Token">
/// The fencing token. It is unique within the election, increases with every term and is less than 2^53.
/// </param>
public sealed record Term(string Election, CandidateId Candidate, long Token);
