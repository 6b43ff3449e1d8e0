namespace AspireElection;

/// <summary>
/// The exception that is thrown when a fenced write is refused because a newer term has fenced it off. The writer is no
/// longer the leader and must stop.
/// </summary>
public sealed class StaleTermException : InvalidOperationException
{
    /// <summary>Initializes a new instance for a write by <paramref name="term"/> that was refused.</summary>
    public StaleTermException(Term term)
        : base(
            $"A write by {term.Candidate} under term {term.Token} of election '{term.Election}' was refused: " +
            "a newer term has written.") =>
        Term = term;

    /// <summary>Gets the stale term.</summary>
    public Term Term { get; }
}
