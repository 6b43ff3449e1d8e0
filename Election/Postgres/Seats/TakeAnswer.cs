namespace AspireElection.Stores.Postgres;

/// <summary>What came of trying to take a seat.</summary>
internal abstract record TakeAnswer
{
    /// <summary>The term is taken; whether the one before was given back, where there was one.</summary>
    public sealed record Taken(long Token, bool? GivenBack) : TakeAnswer;

    /// <summary>Somebody leads: until the lock of this key is free at the latest.</summary>
    public sealed record Held(long Holder) : TakeAnswer;

    /// <summary>So many better candidates wait for the seat, and have not had the time to take it since this term was over.</summary>
    public sealed record BetterWait(int Count, long Freed) : TakeAnswer;

    /// <summary>
    /// No session holds the lease, but a leader may still trust it for at most <paramref name="Left"/>. The server was
    /// restarted or promoted, or the candidate does not treat a disconnect as the end of a term.
    /// </summary>
    public sealed record Outlast(string Term, TimeSpan Left) : TakeAnswer;

    /// <summary>The store has forgotten a term that the candidate knows.</summary>
    public sealed record Forgotten : TakeAnswer;

    /// <summary>Somebody has locked the row, or the holder's session is just ending.</summary>
    public sealed record Busy : TakeAnswer;
}

/// <summary>A seat to be taken.</summary>
/// <param name="Candidacy">Who wants it.</param>
/// <param name="Alive">The oldest term that may still be trusted in, by what the candidate was told; 0 for none.</param>
/// <param name="Outlasted">The term whose lease was waited out after a restart; empty for none.</param>
/// <param name="Freed">The last term when the seat was seen free.</param>
/// <param name="Patience">How many better candidates have had the time to take it since.</param>
internal sealed record Wish(Candidacy Candidacy, long Alive, string Outlasted, long Freed, int Patience);
