using Etcdserverpb;
using Google.Protobuf;
using Mvccpb;

namespace AspireElection.Tests.Histories;

/// <summary>The keys and revisions of a simulated etcd, with the transactions that the store uses.</summary>
internal sealed class EtcdData
{
    private readonly SortedDictionary<string, KeyValue> _keys = new(StringComparer.Ordinal);
    private readonly List<Event> _log = [];

    public long Revision { get; private set; } = 1;

    public IEnumerable<Event> Since(long revision) => _log.Where(e => e.Kv.ModRevision >= revision);

    public KeyValue? Find(string key) => _keys.GetValueOrDefault(key);

    /// <summary>Executes an etcd transaction atomically, in one revision.</summary>
    /// <param name="transaction">The etcd transaction to execute.</param>
    /// <param name="changed">The watch events for the keys that the transaction changed.</param>
    public TxnResponse Execute(TxnRequest transaction, out IReadOnlyList<Event> changed)
    {
        var before = _log.Count;
        var response = Execute(transaction);
        changed = Commit(before);
        return response;
    }

    /// <summary>Deletes the keys attached to a lease, or all keys if the lease is null.</summary>
    public IReadOnlyList<Event> DeleteAll(long? lease)
    {
        var before = _log.Count;
        foreach (var key in _keys.Values.Where(k => lease is null || k.Lease == lease).ToArray())
            Delete(key.Key.ToStringUtf8());
        return Commit(before);
    }

    private List<Event> Commit(int before)
    {
        if (_log.Count > before)
            Revision++;
        return _log[before..];
    }

    private TxnResponse Execute(TxnRequest transaction)
    {
        var holds = transaction.Compare.All(Holds);
        var response = new TxnResponse { Succeeded = holds };
        // Reads in a transaction see the earlier writes of that transaction.
        foreach (var operation in holds ? transaction.Success : transaction.Failure)
            response.Responses.Add(Execute(operation));
        return response;
    }

    private ResponseOp Execute(RequestOp operation)
    {
        if (operation.RequestRange is { } range)
            return new ResponseOp { ResponseRange = Read(range) };
        if (operation.RequestTxn is { } transaction)
            return new ResponseOp { ResponseTxn = Execute(transaction) };
        if (operation.RequestDeleteRange is { } delete)
        {
            Delete(delete.Key.ToStringUtf8());
            return new ResponseOp { ResponseDeleteRange = new DeleteRangeResponse() };
        }

        Put(operation.RequestPut);
        return new ResponseOp { ResponsePut = new PutResponse() };
    }

    private RangeResponse Read(RangeRequest range)
    {
        var found = KeysInRange(range.Key, range.RangeEnd);
        if (range.SortTarget == RangeRequest.Types.SortTarget.Create)
            found = found.OrderBy(k => k.CreateRevision);
        var response = new RangeResponse();
        response.Kvs.AddRange(range.Limit > 0 ? found.Take((int)range.Limit) : found);
        return response;
    }

    private bool Holds(Compare compare)
    {
        if (compare.Target == Compare.Types.CompareTarget.Value)
            return Find(compare.Key.ToStringUtf8())?.Value == compare.Value;
        if (compare.Result == Compare.Types.CompareResult.Less)
            return KeysInRange(compare.Key, compare.RangeEnd).All(k => k.ModRevision < compare.ModRevision);
        var key = Find(compare.Key.ToStringUtf8());
        return compare.Target == Compare.Types.CompareTarget.Create
            ? (key?.CreateRevision ?? 0) == compare.CreateRevision
            : (key?.ModRevision ?? 0) == compare.ModRevision;
    }

    private IEnumerable<KeyValue> KeysInRange(ByteString key, ByteString end)
    {
        var (first, last) = (key.ToStringUtf8(), end.ToStringUtf8());
        return end.IsEmpty
            ? Find(first) is { } one ? [one] : []
            : _keys.Where(k => string.CompareOrdinal(k.Key, first) >= 0 && string.CompareOrdinal(k.Key, last) < 0)
                .Select(k => k.Value);
    }

    private void Put(PutRequest put)
    {
        var name = put.Key.ToStringUtf8();
        _keys[name] = new KeyValue
        {
            Key = put.Key,
            Value = put.Value,
            Lease = put.Lease,
            CreateRevision = Find(name)?.CreateRevision ?? Revision + 1,
            ModRevision = Revision + 1,
        };
        _log.Add(new Event { Type = Event.Types.EventType.Put, Kv = _keys[name] });
    }

    private void Delete(string name)
    {
        if (_keys.Remove(name))
            _log.Add(new Event
            {
                Type = Event.Types.EventType.Delete,
                Kv = new KeyValue { Key = ByteString.CopyFromUtf8(name), ModRevision = Revision + 1 },
            });
    }
}
