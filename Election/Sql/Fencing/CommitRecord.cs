using System.Text;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>The row that a transaction is about to add to the <see cref="CommitTable"/>.</summary>
/// <param name="Key">The record's key.</param>
/// <param name="CommitId">Identifies the transaction.</param>
/// <param name="Texts">The election, job, tenant and name, which are stored only for operators.</param>
/// <param name="Retention">How long the earlier records of its history are kept.</param>
internal sealed record CommitRecord(CommitKey Key, string CommitId, string[] Texts, TimeSpan Retention)
{
    /// <summary>
    /// The ticks before which to prune, and the retention in milliseconds. Pruning the current occurrence would refuse
    /// the run's remaining transactions.
    /// </summary>
    public object[] Pruning =>
        [Retention == Timeout.InfiniteTimeSpan ? Dialect.NoTicks : Key.Ticks, (long)Retention.TotalMilliseconds];

    /// <summary>Returns the first values that <see cref="Dialect.RecordCommit"/> takes.</summary>
    public object[] ListValues(Dialect dialect) =>
    [
        .. Key.ListValues(), CommitId,
        .. Texts.Append(Key.Occurrence).Select(text => dialect.EncodeContent(ToStorable(text))),
    ];

    /// <summary>PostgreSQL refuses a null character, and its driver an unpaired surrogate.</summary>
    private static string ToStorable(string text) =>
        Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)).Replace('\0', '\uFFFD');
}
