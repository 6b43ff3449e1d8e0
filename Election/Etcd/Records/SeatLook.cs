using Etcdserverpb;

namespace AspireElection.Stores.Etcd;

/// <summary>The state of an election at one revision of the store.</summary>
/// <param name="Revision">The store's revision.</param>
/// <param name="AskedAt">The timestamp at which the request was sent.</param>
/// <param name="Term">The last term, or null if there has been none.</param>
/// <param name="TermModified">The revision at which the term record was last written.</param>
/// <param name="Line">The queue in order, or only its first entry.</param>
internal sealed record SeatLook(long Revision, long AskedAt, TermRecord? Term, long TermModified, IReadOnlyList<Place> Line)
{
    public Place? First => Line.Count > 0 ? Line[0] : null;

    /// <summary>Returns the two operations that read a snapshot, to append to a transaction.</summary>
    /// <param name="election">The election name.</param>
    /// <param name="first">The number of entries to read from the head of the queue, or 0 for all.</param>
    public static RequestOp[] Operations(string election, int first = 0) =>
        [Txn.GetAll(EtcdKeys.Line(election), first), Txn.Get(EtcdKeys.Term(election))];

    /// <param name="answer">The transaction's response.</param>
    /// <param name="at">The index of the first of the two operations.</param>
    public static SeatLook Of(Answer<TxnResponse> answer, int at = 0)
    {
        var term = answer.KeyOf(at + 1);
        return new SeatLook(
            answer.Content.Header.Revision, answer.SentAt, TermRecord.Parse(term.Value), term.Modified, [.. answer.KeysOf(at).Select(Place.Of)]);
    }
}
