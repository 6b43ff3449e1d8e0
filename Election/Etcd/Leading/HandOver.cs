namespace AspireElection.Stores.Etcd;

/// <summary>How a leader gives its seat back: to whom it names, or to whoever asks first.</summary>
internal static class HandOver
{
    /// <summary>Gives a seat back: by the step that names somebody, or, where there is none or it is refused, to whoever asks.</summary>
    /// <returns>Whether somebody was named.</returns>
    public static async ValueTask<bool> GiveBackAsync(
        this EtcdCalls calls, string election, TermRecord record, Txn? naming, CancellationToken cancellationToken)
    {
        if (naming is not null && (await calls.DoAsync(naming, cancellationToken)).Content.Succeeded)
            return true;
        await calls.DoAsync(record.ToWhoeverAsks(election), cancellationToken);
        return false;
    }

    /// <summary>
    /// The key given back and the record told so, in one step; an older attempt that was not done only loses its key. A request that
    /// hung at one member may be done when the key is that of a later place: so that one stays.
    /// </summary>
    public static Txn ToWhoeverAsks(this TermRecord record, string election) => new Txn()
        .IfCreated(record.Key, record.Created)
        .IfValue(EtcdKeys.Term(election), record.ToString())
        .Then(Txn.Delete(record.Key), Txn.Put(EtcdKeys.Term(election), (record with { Released = true }).ToString()))
        .Else(Txn.Inner(new Txn().IfCreated(record.Key, record.Created).Then(Txn.Delete(record.Key))));

    /// <summary>
    /// The key given back and the successor's term begun, in one step: one write instead of two, one after the other. Only while the
    /// successor stands where it stood, and nobody has come to the line whom the leader had not seen: who came may be better.
    /// </summary>
    /// <param name="record">The term that ends.</param>
    /// <param name="election">Of which election.</param>
    /// <param name="named">The term that begins.</param>
    /// <param name="seenIn">The revision in which the leader saw the line.</param>
    public static Txn To(this TermRecord record, string election, TermRecord named, long seenIn) => new Txn()
        .IfCreated(record.Key, record.Created)
        .IfValue(EtcdKeys.Term(election), record.ToString())
        .IfCreated(named.Key, named.Created)
        .IfNoneAfter(EtcdKeys.Line(election), seenIn)
        .Then(
            Txn.Delete(record.Key),
            Txn.Put(EtcdKeys.Term(election), named.ToString()),
            Txn.Put(EtcdKeys.Fence(election), new Fence(named.Token, named.Holder) { Before = (record.Token, record.Holder) }.ToString()));
}
