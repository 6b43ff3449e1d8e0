namespace AspireElection.Stores.Etcd;

/// <summary>
/// Releases the leader's lease, either to a designated successor or to the first candidate that acquires it.
/// </summary>
internal static class Handover
{
    /// <summary>
    /// Releases the lease with the transaction that designates a successor. If there is no such transaction or its
    /// comparisons fail, releases it without a successor.
    /// </summary>
    /// <returns>Whether a successor was designated.</returns>
    public static async ValueTask<bool> ReleaseAsync(
        this EtcdClient client, string election, TermRecord record, Txn? handover, CancellationToken cancellationToken)
    {
        if (handover is not null)
        {
            var response = await client.ExecuteAsync(handover, cancellationToken);
            if (response.Content.Succeeded)
                return true;
        }

        await client.ExecuteAsync(record.CreateRelease(election), cancellationToken);
        return false;
    }

    /// <summary>
    /// Creates a transaction that deletes the leader's key and marks the term as released. If the term record has
    /// changed since, it only deletes the key. It checks the key's creation revision, because a request that hung on
    /// one member may be applied after the key was re-created for a later queue entry.
    /// </summary>
    public static Txn CreateRelease(this TermRecord record, string election) => new Txn()
        .IfCreated(record.Key, record.Created)
        .IfValue(EtcdKeys.Term(election), record.ToString())
        .Then(Txn.Delete(record.Key), Txn.Put(EtcdKeys.Term(election), (record with { Released = true }).ToString()))
        .Else(Txn.Nested(new Txn().IfCreated(record.Key, record.Created).Then(Txn.Delete(record.Key))));

    /// <summary>
    /// Creates a transaction that deletes the leader's key and starts the successor's term, which takes one write
    /// instead of two sequential ones. It requires that the successor's queue entry is unchanged and that no candidate
    /// has joined since the leader read the queue, because a new one may have a higher priority.
    /// </summary>
    /// <param name="record">The term that ends.</param>
    /// <param name="election">The election name.</param>
    /// <param name="successorTerm">The successor's term.</param>
    /// <param name="queueRevision">The revision at which the leader read the queue.</param>
    public static Txn CreateHandover(
        this TermRecord record, string election, TermRecord successorTerm, long queueRevision) => new Txn()
        .IfCreated(record.Key, record.Created)
        .IfValue(EtcdKeys.Term(election), record.ToString())
        .IfCreated(successorTerm.Key, successorTerm.Created)
        .IfNoneModifiedAfter(EtcdKeys.Queue(election), queueRevision)
        .Then(
            Txn.Delete(record.Key),
            Txn.Put(EtcdKeys.Term(election), successorTerm.ToString()),
            Txn.Put(
                EtcdKeys.Fence(election),
                new Fence(successorTerm.Token, successorTerm.Holder) { Previous = (record.Token, record.Holder) }
                    .ToString()));
}
