using System.Globalization;

namespace AspireElection.Stores.Etcd;

/// <summary>The newest term that may write to the ledger.</summary>
/// <param name="Token">The term's fencing token.</param>
/// <param name="Holder">The candidate that holds the term.</param>
internal readonly record struct Fence(long Token, CandidateId Holder)
{
    /// <summary>
    /// The previous term, which handed over to this one. It may still write its handover note, which may be in flight,
    /// but nothing else. It is kept until this term first writes to the ledger.
    /// </summary>
    public (long Token, CandidateId Holder)? Previous { get; init; }

    /// <summary>Parses a stored fence. Returns null if it is missing or invalid.</summary>
    public static Fence? Parse(string? text)
    {
        if (text?.Split('\n', 2) is not [var newest, .. var older] || ParseEntry(newest) is not { } own)
            return null;
        return new Fence(own.Token, own.Holder) { Previous = older is [var previous] ? ParseEntry(previous) : null };
    }

    /// <summary>
    /// Returns whether a term is fenced off by a newer fencing token, or by an equal token of another holder.
    /// </summary>
    public bool Rejects(Term term) => Token > term.Token || (Token == term.Token && Holder != term.Candidate);

    /// <summary>Returns whether a term is the direct predecessor, which may still write its handover note.</summary>
    public bool Follows(Term term) =>
        Previous is { } previous && previous.Token == term.Token && previous.Holder == term.Candidate;

    public override string ToString() =>
        Previous is { } previous
            ? $"{FormatEntry(Token, Holder)}\n{FormatEntry(previous.Token, previous.Holder)}"
            : FormatEntry(Token, Holder);

    private static (long Token, CandidateId Holder)? ParseEntry(string text) =>
        text.Split(':', 2) is [var token, var holder] && holder.Split('#', 2) is [var node, var incarnation] &&
        long.TryParse(token, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? (number, new CandidateId(node, incarnation))
            : null;

    private static string FormatEntry(long token, CandidateId holder) =>
        string.Create(CultureInfo.InvariantCulture, $"{token}:{holder}");
}
