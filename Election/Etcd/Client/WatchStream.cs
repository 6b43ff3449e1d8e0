using AspireElection.Timing;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Stores.Etcd;

/// <summary>One change that a watch reported.</summary>
/// <param name="Key">The key; without value and creation where it was deleted.</param>
/// <param name="IsDeleted">Whether it is gone.</param>
internal readonly record struct WatchEvent(KeyValue Key, bool IsDeleted);

/// <summary>A watch under way.</summary>
internal sealed class WatchStream : IDisposable
{
    private readonly EtcdCalls _calls;
    private readonly Action<WatchEvent> _heard;
    private readonly Action _changed;

    /// <summary>Never disposed, because it may be cancelled while the watch ends by itself.</summary>
    private readonly CancellationTokenSource _ending = new();

    private readonly TaskCompletionSource _begun = new();
    private volatile StoreUnavailableException? _failure;

    /// <summary>Watches the keys that begin so.</summary>
    /// <param name="calls">To the server.</param>
    /// <param name="prefix">How the keys begin.</param>
    /// <param name="revision">From which revision on; 0 for from now on.</param>
    /// <param name="heard">Told each change.</param>
    /// <param name="changed">Called when the watch has begun, and when it has ended.</param>
    public WatchStream(EtcdCalls calls, string prefix, long revision, Action<WatchEvent> heard, Action changed)
    {
        _calls = calls;
        _heard = heard;
        _changed = changed;
        var what = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = EtcdKeys.EndOf(prefix), StartRevision = revision };
        _ = Apart.Start(() => RunAsync(what));
    }

    /// <summary>Whether the server watches: whatever changes from then on is heard.</summary>
    public bool HasBegun => _begun.Task.IsCompletedSuccessfully;

    /// <summary>Why nothing will be heard any more; null while something may.</summary>
    public StoreUnavailableException? Trouble => _failure;

    /// <summary>Returns when the server watches.</summary>
    public Task BegunAsync(CancellationToken cancellationToken) => _begun.Task.WaitAsync(cancellationToken);

    public void Dispose() => _ = EndAsync();

    private async Task EndAsync()
    {
        // Who ends it has more to do than to close a call.
        await Task.Yield();
        _ending.Cancel();
    }

    private async Task RunAsync(WatchCreateRequest what)
    {
        StoreUnavailableException failure;
        try
        {
            await _calls.WatchAsync(what, Hear, _ending.Token);
            failure = _calls.Error("ended a watch; reconnecting");
        }
        catch (StoreUnavailableException exception)
        {
            failure = exception;
        }
        catch (Exception exception)
        {
            // Whatever else it was: a watch that ends without saying so is waited for by its listeners for ever.
            failure = _calls.Error(
                $"ended a watch ({exception.GetType().Name}: {ForeignText.Line(exception.Message)}); reconnecting");
        }

        _failure = failure;
        _begun.TrySetException(failure);
        _ = _begun.Task.Exception; // Nobody may be waiting for the begin.
        _changed();
    }

    private void Hear(WatchResponse response)
    {
        if (response.Canceled)
        {
            var reason = response.CompactRevision > 0
                ? "its history was compacted"
                : ForeignText.Line(response.CancelReason);
            throw _calls.Error($"ended a watch ({reason}); reconnecting");
        }

        if (response.Created && _begun.TrySetResult())
            _changed();
        foreach (var change in response.Events)
            _heard(new WatchEvent(KeyValue.Of(change.Kv), change.Type == Mvccpb.Event.Types.EventType.Delete));
    }
}
