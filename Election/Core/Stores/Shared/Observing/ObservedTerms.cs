namespace AspireElection;

/// <summary>
/// Maintains the observed terms of other nodes, each with its expiry. A release removes no entry, because it says
/// nothing about terms from before the store lost its data. The store decides whether a term that it remembers has
/// ended.
/// </summary>
internal static class ObservedTerms
{
    /// <summary>
    /// Far more terms than can be trusted at the same time. Beyond this limit, the observed term that expires first is
    /// dropped.
    /// </summary>
    private const int MaxTerms = 16;

    /// <summary>Adds a term, or updates its expiry. Thread-safe.</summary>
    /// <param name="seen">The array of observed terms, which is replaced and never modified.</param>
    /// <param name="held">An observation of the lease while a leader holds it.</param>
    /// <param name="mayBeStale">
    /// Whether a later renewal may already be recorded. If so, the later expiry is kept.
    /// </param>
    public static void Add(ref Sighting[] seen, Sighting held, bool mayBeStale = false)
    {
        while (true)
        {
            var before = Volatile.Read(ref seen);
            if (mayBeStale && before.Any(s => s.Leader!.IsSameTerm(held.Leader) && s.EndsAt >= held.EndsAt))
                return;
            Sighting[] after = [.. before.Where(s => !s.Leader!.IsSameTerm(held.Leader)), held];
            if (after.Length > MaxTerms)
                after = [.. after.Except([after.MinBy(s => s.EndsAt)!])];
            if (Interlocked.CompareExchange(ref seen, after, before) == before)
                return;
        }
    }
}
