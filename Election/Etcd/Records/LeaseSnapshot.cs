using Etcdserverpb;

namespace AspireElection.Stores.Etcd;

/// <summary>The state of an election at one revision of the store.</summary>
/// <param name="Revision">The store's revision.</param>
/// <param name="RequestedAt">The timestamp at which the request was sent.</param>
/// <param name="Term">The last term, or null if there has been none.</param>
/// <param name="TermModified">The etcd revision at which the term record was last written.</param>
/// <param name="Queue">The queue of candidates in order, or only its first entry.</param>
internal sealed record LeaseSnapshot(
    long Revision, long RequestedAt, TermRecord? Term, long TermModified, IReadOnlyList<QueueRecord> Queue)
{
    public QueueRecord? First => Queue.Count > 0 ? Queue[0] : null;

    /// <summary>
    /// Returns the two operations that read an election's queue and term record, to append to a transaction.
    /// </summary>
    /// <param name="election">The election name.</param>
    /// <param name="limit">The number of entries to read from the head of the queue, or 0 for all.</param>
    public static RequestOp[] Operations(string election, int limit = 0) =>
        [Txn.GetAll(EtcdKeys.Queue(election), limit), Txn.Get(EtcdKeys.Term(election))];

    /// <param name="response">The transaction's response.</param>
    /// <param name="index">
    /// The position in the transaction of the first of the two operations that read the snapshot.
    /// </param>
    public static LeaseSnapshot Of(EtcdResponse<TxnResponse> response, int index = 0)
    {
        var term = response.KeyOf(index + 1);
        return new LeaseSnapshot(
            response.Content.Header.Revision,
            response.SentAt,
            TermRecord.Parse(term.Value),
            term.Modified,
            [.. response.KeysOf(index).Select(QueueRecord.Of)]);
    }
}
