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
    public TxnRequest AddTo(TxnRequest transaction)
    {
        if (_prefix.IsEmpty)
            return transaction;
        // The caller may send the same request again, so it must not be modified.
        transaction = transaction.Clone();
        AddInPlace(transaction);
        return transaction;
    }

    /// <inheritdoc cref="AddTo(TxnRequest)"/>
    public WatchCreateRequest AddTo(WatchCreateRequest watch) =>
        _prefix.IsEmpty
            ? watch
            : new WatchCreateRequest(watch) { Key = Prefixed(watch.Key), RangeEnd = PrefixedRangeEnd(watch.RangeEnd) };

    /// <summary>Strips the prefix from the keys of a response.</summary>
    public void StripFrom(TxnResponse response)
    {
        foreach (var key in response.Responses.Where(r => r.ResponseRange is not null)
            .SelectMany(r => r.ResponseRange.Kvs))
            key.Key = Unprefixed(key.Key);
    }

    /// <inheritdoc cref="StripFrom(TxnResponse)"/>
    public void StripFrom(WatchResponse response)
    {
        foreach (var change in response.Events)
            change.Kv.Key = Unprefixed(change.Kv.Key);
    }

    private void AddInPlace(TxnRequest transaction)
    {
        foreach (var compare in transaction.Compare)
            (compare.Key, compare.RangeEnd) = (Prefixed(compare.Key), PrefixedRangeEnd(compare.RangeEnd));
        foreach (var operation in transaction.Success.Concat(transaction.Failure))
        {
            if (operation.RequestRange is { } range)
                (range.Key, range.RangeEnd) = (Prefixed(range.Key), PrefixedRangeEnd(range.RangeEnd));
            else if (operation.RequestPut is { } put)
                put.Key = Prefixed(put.Key);
            else if (operation.RequestDeleteRange is { } delete)
                delete.Key = Prefixed(delete.Key);
            else
                AddInPlace(operation.RequestTxn);
        }
    }

    private ByteString Prefixed(ByteString key) => ByteString.CopyFrom([.. _prefix.Span, .. key.Span]);

    private ByteString PrefixedRangeEnd(ByteString end) => end.IsEmpty ? end : Prefixed(end);

    private ByteString Unprefixed(ByteString key) =>
        _prefix.IsEmpty ? key : ByteString.CopyFrom(key.Span[_prefix.Length..]);
}
