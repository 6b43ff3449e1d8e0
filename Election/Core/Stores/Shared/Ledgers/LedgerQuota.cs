namespace AspireElection.Stores;

/// <summary>
/// Keeps the last quarter of a ledger with a size limit for the library. If the application's values could fill it,
/// results would not be recorded, and each new leader would repeat finished jobs.
/// </summary>
internal static class LedgerQuota
{
    /// <summary>The application may always have this many characters, however large the job states are.</summary>
    private const int GuaranteedSize = 16 * 1024;

    public const string Advice =
        $"The last quarter is reserved for job states. Delete values with {nameof(ILedger.DeleteAsync)}, or keep " +
        "them in your database.";

    public static bool ReachesReserve(long size, long limit) => size > limit - (limit / 4);

    /// <summary>Whether a write is the application's. It never gets a term for a plan or for commands.</summary>
    public static bool Applies(string election, LedgerName entry)
    {
        var isLibraryElection = PartitionElections.IsPlan(election) ||
            election.EndsWith(SideElection.JobCommands, StringComparison.Ordinal);
        return !isLibraryElection && !entry.IsReserved;
    }

    /// <summary>Whether the application's part of a ledger is too large to be let into the reserve.</summary>
    /// <param name="document">The ledger.</param>
    /// <param name="growth">The characters that a write adds which the document does not have yet.</param>
    public static bool ExceedsGuarantee(LedgerDocument document, long growth = 0)
    {
        var values = document.Values.Where(value => !new LedgerName(value.Key).IsReserved)
            .Sum(value => (long)value.Key.Length + value.Value.Length);
        var logs = document.Logs.Where(log => !new LedgerName(log.Key, IsLog: true).IsReserved)
            .Sum(log => log.Key.Length + log.Value.Sum(entry => (long)entry.Length));
        return values + logs + growth > GuaranteedSize;
    }

    /// <summary>
    /// Refuses the application's writes if they leave a ledger in its reserve. A single write is let through unless it
    /// makes the ledger larger, which <see cref="WriteBatcher"/> finds out by splitting a refused batch.
    /// </summary>
    /// <param name="writes">The writes of one term.</param>
    /// <param name="document">The ledger after the writes.</param>
    /// <param name="limit">The store's limit.</param>
    /// <param name="measure">Returns the stored size after the writes.</param>
    /// <param name="measureBefore">Returns the stored size of the previous content.</param>
    /// <exception cref="ArgumentException">The writes are refused.</exception>
    public static void Enforce(
        IReadOnlyList<LedgerWrite> writes,
        LedgerDocument document,
        long limit,
        Func<long> measure,
        Func<long> measureBefore)
    {
        var election = writes[0].Term.Election;
        var additions = writes.Where(write => write.Kind is LedgerWriteKind.Set or LedgerWriteKind.Append);
        if (!additions.Any(write => Applies(election, write.Target)))
            return;

        var size = measure();
        if (!ReachesReserve(size, limit) || !ExceedsGuarantee(document))
            return;

        if (writes.Count > 1 || size > measureBefore())
            throw CreateException(election, size, limit);
    }

    private static ArgumentException CreateException(string election, long size, long limit) => new(
        FormattableString.Invariant($"The ledger of election '{election}' is limited to {limit:N0} characters as ") +
        FormattableString.Invariant($"stored, and this write would make it {size:N0}. {Advice}"));
}

/// <summary>The key of a value, or the name of a log.</summary>
internal readonly record struct LedgerName(string Name, bool IsLog = false)
{
    /// <summary>Whether only the library writes it. A checkpoint has the application's data.</summary>
    public bool IsReserved => IsLog
        ? Name == "history"
        : Name == ILedger.HandoverKey || Name.StartsWith($"{ILedger.HandoverKey}/", StringComparison.Ordinal) ||
            Name.StartsWith("jobs/", StringComparison.Ordinal);
}
