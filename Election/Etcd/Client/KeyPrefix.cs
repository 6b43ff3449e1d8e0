using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Adds the store's key prefix to requests and strips it from responses, so that all other code uses unprefixed keys.
/// </summary>
internal sealed class KeyPrefix(string text)
{
    private readonly ByteString _prefix = ByteString.CopyFromUtf8(text);

    /// <summary>Returns the request with the prefix added to every key and range end.</summary>
    public TxnRequest Before(TxnRequest step)
    {
        if (_prefix.IsEmpty)
            return step;
        // The caller may send the same request again, so it must not be modified.
        step = step.Clone();
        Put(step);
        return step;
    }

    /// <inheritdoc cref="Before(TxnRequest)"/>
    public WatchCreateRequest Before(WatchCreateRequest watch) =>
        _prefix.IsEmpty ? watch : new WatchCreateRequest(watch) { Key = Long(watch.Key), RangeEnd = LongEnd(watch.RangeEnd) };

    /// <summary>Strips the prefix from the keys of a response.</summary>
    public void Cut(TxnResponse answer)
    {
        foreach (var key in answer.Responses.Where(r => r.ResponseRange is not null).SelectMany(r => r.ResponseRange.Kvs))
            key.Key = Short(key.Key);
    }

    /// <inheritdoc cref="Cut(TxnResponse)"/>
    public void Cut(WatchResponse told)
    {
        foreach (var change in told.Events)
            change.Kv.Key = Short(change.Kv.Key);
    }

    private void Put(TxnRequest step)
    {
        foreach (var compare in step.Compare)
            (compare.Key, compare.RangeEnd) = (Long(compare.Key), LongEnd(compare.RangeEnd));
        foreach (var operation in step.Success.Concat(step.Failure))
        {
            if (operation.RequestRange is { } range)
                (range.Key, range.RangeEnd) = (Long(range.Key), LongEnd(range.RangeEnd));
            else if (operation.RequestPut is { } put)
                put.Key = Long(put.Key);
            else if (operation.RequestDeleteRange is { } delete)
                delete.Key = Long(delete.Key);
            else
                Put(operation.RequestTxn);
        }
    }

    private ByteString Long(ByteString key) => ByteString.CopyFrom([.. _prefix.Span, .. key.Span]);

    private ByteString LongEnd(ByteString end) => end.IsEmpty ? end : Long(end);

    private ByteString Short(ByteString key) => _prefix.IsEmpty ? key : ByteString.CopyFrom(key.Span[_prefix.Length..]);
}
