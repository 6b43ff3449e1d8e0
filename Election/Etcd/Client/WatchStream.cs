using AspireElection.Timing;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Stores.Etcd;

/// <summary>One change that a watch reported.</summary>
/// <param name="Key">The key. A deleted key has no value or creation revision.</param>
/// <param name="IsDeleted">Whether the key was deleted.</param>
internal readonly record struct WatchEvent(KeyValue Key, bool IsDeleted);

/// <summary>A running watch on a key prefix.</summary>
internal sealed class WatchStream : IDisposable
{
    private readonly EtcdCalls _calls;
    private readonly Action<WatchEvent> _heard;
    private readonly Action _changed;

    /// <summary>Never disposed, because it may be canceled while the watch is ending on its own.</summary>
    private readonly CancellationTokenSource _ending = new();

    private readonly TaskCompletionSource _begun = new();
    private volatile StoreUnavailableException? _failure;

    /// <summary>Starts watching the keys with a prefix.</summary>
    /// <param name="calls">The etcd client.</param>
    /// <param name="prefix">The key prefix.</param>
    /// <param name="revision">The first revision to report, or 0 to report only future changes.</param>
    /// <param name="heard">Called for each change.</param>
    /// <param name="changed">Called when the watch has started, and when it has ended.</param>
    public WatchStream(EtcdCalls calls, string prefix, long revision, Action<WatchEvent> heard, Action changed)
    {
        _calls = calls;
        _heard = heard;
        _changed = changed;
        var what = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = EtcdKeys.EndOf(prefix), StartRevision = revision };
        _ = Apart.Start(() => RunAsync(what));
    }

    /// <summary>Whether the server has confirmed the watch. Every later change is reported.</summary>
    public bool HasBegun => _begun.Task.IsCompletedSuccessfully;

    /// <summary>The error that ended the watch, or null while it is running.</summary>
    public StoreUnavailableException? Trouble => _failure;

    /// <summary>Waits until the server has confirmed the watch.</summary>
    public Task BegunAsync(CancellationToken cancellationToken) => _begun.Task.WaitAsync(cancellationToken);

    public void Dispose() => _ = EndAsync();

    private async Task EndAsync()
    {
        // Cancel on another thread, so that closing the call does not delay the caller.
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
            // Report every exception. Listeners would wait forever for a watch that ended without notifying them.
            failure = _calls.Error(
                $"ended a watch ({exception.GetType().Name}: {ForeignText.Line(exception.Message)}); reconnecting");
        }

        _failure = failure;
        _begun.TrySetException(failure);
        _ = _begun.Task.Exception; // Observe the exception, because the task may have no awaiter.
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
