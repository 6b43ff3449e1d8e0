using AspireElection.Stores;

namespace AspireElection;

/// <summary>
/// The exception that is thrown when a fenced write is refused because a newer term has fenced it off. The writer must
/// stop. It is no longer the leader, unless the newer term belongs to another election of the same name.
/// </summary>
public sealed class StaleTermException : InvalidOperationException
{
    /// <summary>Initializes a new instance for a write by <paramref name="term"/> that was refused.</summary>
    /// <remarks>
    /// If this node still holds the term at its next renewal, it reports that another election has fenced it out.
    /// </remarks>
    public StaleTermException(Term term)
        : base(
            $"A write by {term.Candidate} under term {term.Token} of election '{term.Election}' was refused: " +
            "a newer term has written.")
    {
        Term = term;
        // Every fence creates this exception, including those of the application.
        TermRefusal.Record(term);
    }

    /// <summary>Gets the stale term.</summary>
    public Term Term { get; }
}
