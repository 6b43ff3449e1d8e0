namespace AspireElection.Stores;

/// <summary>
/// The position of a ledger write among those of its term. A store whose writes are unconditional keeps the last
/// stamp of each key on the server, and skips a write that a later one has overtaken.
/// </summary>
/// <param name="Writer">The process and term, in hexadecimal. Only stamps of one writer can be compared.</param>
/// <param name="Sequence">Increases with each call.</param>
internal readonly record struct WriteStamp(string Writer, long Sequence)
{
    private static readonly string ThisProcess = Guid.NewGuid().ToString("N");
    private static long s_lastSequence;

    public static WriteStamp Next(Term term) =>
        new(FormattableString.Invariant($"{ThisProcess}{term.Token:x}"), Interlocked.Increment(ref s_lastSequence));
}
