using Etcdserverpb;
using Google.Protobuf;
using static Etcdserverpb.Compare.Types;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Builds an etcd transaction: comparisons, the operations to run if all of them hold, and those to run otherwise.
/// </summary>
internal sealed class Txn
{
    public TxnRequest Request { get; } = new();

    /// <summary>Creates a transaction without comparisons.</summary>
    public static Txn Of(params IEnumerable<RequestOp> operations) => new Txn().Then(operations);

    /// <summary>
    /// Requires that the etcd key was created at the given revision. Revision 0 requires that the key does not exist.
    /// </summary>
    public Txn IfCreated(string key, long revision) =>
        If(key, new Compare { Target = CompareTarget.Create, CreateRevision = revision });

    /// <summary>
    /// Requires that the etcd key was last modified at the given revision. Revision 0 requires that the key does not
    /// exist.
    /// </summary>
    public Txn IfModified(string key, long revision) =>
        If(key, new Compare { Target = CompareTarget.Mod, ModRevision = revision });

    public Txn IfValue(string key, string value) =>
        If(key, new Compare { Target = CompareTarget.Value, Value = ByteString.CopyFromUtf8(value) });

    /// <summary>Requires that no key with the prefix was modified after the revision.</summary>
    public Txn IfNoneModifiedAfter(string prefix, long revision) => If(
        prefix,
        new Compare
        {
            Target = CompareTarget.Mod,
            Result = CompareResult.Less,
            ModRevision = revision + 1,
            RangeEnd = EtcdKeys.EndOf(prefix),
        });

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
        new()
        {
            RequestPut = new PutRequest
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = ByteString.CopyFromUtf8(value),
                Lease = lease,
            },
        };

    public static RequestOp Delete(string key) =>
        new() { RequestDeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) } };

    /// <summary>Creates an operation that runs a nested transaction.</summary>
    public static RequestOp Nested(Txn transaction) => new() { RequestTxn = transaction.Request };

    public static RequestOp Get(string key) =>
        new() { RequestRange = new RangeRequest { Key = ByteString.CopyFromUtf8(key) } };

    /// <summary>Reads the keys with the prefix in creation order, optionally only the first few.</summary>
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
