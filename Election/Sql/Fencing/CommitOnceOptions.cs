using AspireElection.Jobs;

namespace AspireElection.Fencing;

/// <summary>Options of a transaction that commits once for each occurrence of a job.</summary>
public sealed class CommitOnceOptions
{
    /// <summary>
    /// Distinguishes the transactions of one run, for example by the customer that each one bills. Names are compared
    /// as bytes. The default is empty.
    /// </summary>
    public string Name { get; set; } = "";

    /// <summary>
    /// Identifies the work instead of <see cref="JobContext.Occurrence"/> or the version of a run-once job, so that an
    /// edit of the schedule does not repeat it. An interval or manual job must set it. Keys are compared as bytes. One
    /// that starts with a date, as in <c>2027-01-31</c>, is pruned like an occurrence on that day. Other keys have no
    /// order, and are never pruned.
    /// </summary>
    public string? Key { get; set; }

    /// <summary>
    /// How long the job's records are kept after their commit and their occurrence, by the database's clock, or
    /// <see cref="Timeout.InfiniteTimeSpan"/> to keep all of them. An occurrence that is not newer than a pruned one is
    /// refused. The default is 90 days.
    /// </summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(90);

    /// <summary>
    /// The options of the fence. The records are in the table <c>election_commits</c> of the fence's schema, or in
    /// <c>TABLE_commits</c> if the fence table has another name.
    /// </summary>
    public SqlFenceOptions Fence { get; set; } = new();

    internal IEnumerable<string> Validate()
    {
        if (Name is null)
            yield return $"{nameof(Name)} is null; allowed: any text";
        if (Key is "")
            yield return $"{nameof(Key)} is empty; allowed: any other text, or null to use the job's occurrence";
        if (Retention <= TimeSpan.Zero && Retention != Timeout.InfiniteTimeSpan)
            yield return $"{nameof(Retention)} is {Retention}; allowed: a positive duration, or infinite";
        if (Fence is null)
            yield return $"{nameof(Fence)} is null; allowed: any {nameof(SqlFenceOptions)}";
    }
}
