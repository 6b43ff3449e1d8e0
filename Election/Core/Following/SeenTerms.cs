namespace AspireElection;

/// <summary>
/// The terms of others that somebody was told of, each with its end. News only adds: the release of one term says nothing of those before it,
/// which may be from before the store lost its data. Whether a term is over is for the store to say, as long as it remembers it.
/// </summary>
internal static class SeenTerms
{
    /// <summary>Far more than are trusted at once; what is dropped then is what ends first.</summary>
    private const int Most = 16;

    /// <summary>Adds a term, or its new end. Safe for use by several threads.</summary>
    /// <param name="seen">Replaced as a whole.</param>
    /// <param name="held">A seat that is held.</param>
    /// <param name="mayBeOld">Whether a renewal may have been heard of after it: then the later end stays.</param>
    public static void Add(ref Sighting[] seen, Sighting held, bool mayBeOld = false)
    {
        while (true)
        {
            var before = Volatile.Read(ref seen);
            if (mayBeOld && before.Any(s => s.Leader!.IsSameTerm(held.Leader) && s.EndsAt >= held.EndsAt))
                return;
            Sighting[] after = [.. before.Where(s => !s.Leader!.IsSameTerm(held.Leader)), held];
            if (after.Length > Most)
                after = [.. after.Except([after.MinBy(s => s.EndsAt)!])];
            if (Interlocked.CompareExchange(ref seen, after, before) == before)
                return;
        }
    }
}
