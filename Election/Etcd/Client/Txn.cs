using Etcdserverpb;
using Google.Protobuf;
using static Etcdserverpb.Compare.Types;

namespace AspireElection.Stores.Etcd;

/// <summary>One atomic step: comparisons, what is done when all hold, and what is done when one does not.</summary>
internal sealed class Txn
{
    public TxnRequest Request { get; } = new();

    /// <summary>A step without comparisons.</summary>
    public static Txn Of(params IEnumerable<RequestOp> operations) => new Txn().Then(operations);

    /// <summary>Whether a key was created in a revision; 0 means that there is no such key.</summary>
    public Txn IfCreated(string key, long revision) => If(key, new Compare { Target = CompareTarget.Create, CreateRevision = revision });

    /// <summary>Whether a key was last written in a revision; 0 means that there is no such key.</summary>
    public Txn IfModified(string key, long revision) => If(key, new Compare { Target = CompareTarget.Mod, ModRevision = revision });

    public Txn IfValue(string key, string value) => If(key, new Compare { Target = CompareTarget.Value, Value = ByteString.CopyFromUtf8(value) });

    /// <summary>Whether nothing that begins so was written after a revision.</summary>
    public Txn IfNoneAfter(string prefix, long revision) => If(
        prefix, new Compare { Target = CompareTarget.Mod, Result = CompareResult.Less, ModRevision = revision + 1, RangeEnd = EtcdKeys.EndOf(prefix) });

    public Txn Then(params IEnumerable<RequestOp> operations)
    {
        Request.Success.AddRange(operations);
        return this;
    }

    public Txn Else(params IEnumerable<RequestOp> operations)
    {
        Request.Failure.AddRange(operations);
        return this;
    }

    public static RequestOp Put(string key, string value, long lease = 0) =>
        new() { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value), Lease = lease } };

    public static RequestOp Delete(string key) => new() { RequestDeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) } };

    /// <summary>Another step, as one operation of this one.</summary>
    public static RequestOp Inner(Txn step) => new() { RequestTxn = step.Request };

    public static RequestOp Get(string key) => new() { RequestRange = new RangeRequest { Key = ByteString.CopyFromUtf8(key) } };

    /// <summary>All that begin so, in the order in which they were created; or the first few.</summary>
    public static RequestOp GetAll(string prefix, int limit = 0) => new()
    {
        RequestRange = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = EtcdKeys.EndOf(prefix),
            Limit = limit,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
        },
    };

    private Txn If(string key, Compare compare)
    {
        compare.Key = ByteString.CopyFromUtf8(key);
        Request.Compare.Add(compare);
        return this;
    }
}
