using AspireElection.Timing;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Stores.Etcd;

/// <summary>One change that a watch reported.</summary>
/// <param name="Key">The etcd key that changed. A deleted key has no value or creation revision.</param>
/// <param name="IsDeleted">Whether the key was deleted.</param>
internal readonly record struct WatchEvent(KeyValue Key, bool IsDeleted);

/// <summary>A running watch on a key prefix.</summary>
internal sealed class WatchStream : IDisposable
{
    private readonly EtcdClient _client;
    private readonly Action<WatchEvent> _onEvent;
    private readonly Action _onStateChanged;

    /// <summary>Never disposed, because it may be canceled while the watch is ending on its own.</summary>
    private readonly CancellationTokenSource _stopping = new();

    private readonly TaskCompletionSource _started = new();
    private volatile StoreUnavailableException? _failure;

    /// <summary>Starts watching the keys with a prefix.</summary>
    /// <param name="client">The etcd client.</param>
    /// <param name="prefix">The key prefix.</param>
    /// <param name="revision">The first revision to report, or 0 to report only future changes.</param>
    /// <param name="onEvent">Called for each change.</param>
    /// <param name="onStateChanged">Called when the watch has started, and when it has ended.</param>
    public WatchStream(
        EtcdClient client, string prefix, long revision, Action<WatchEvent> onEvent, Action onStateChanged)
    {
        _client = client;
        _onEvent = onEvent;
        _onStateChanged = onStateChanged;
        var request = new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = EtcdKeys.EndOf(prefix),
            StartRevision = revision,
        };
        _ = DetachedTask.Start(() => RunAsync(request));
    }

    /// <summary>Whether the server has confirmed the watch. Every later change is reported.</summary>
    public bool HasStarted => _started.Task.IsCompletedSuccessfully;

    /// <summary>The error that ended the watch, or null while it is running.</summary>
    public StoreUnavailableException? Error => _failure;

    /// <summary>Waits until the server has confirmed the watch.</summary>
    public Task WaitUntilStartedAsync(CancellationToken cancellationToken) =>
        _started.Task.WaitAsync(cancellationToken);

    public void Dispose() => _ = StopAsync();

    private async Task StopAsync()
    {
        // Cancel on another thread, so that closing the watch's gRPC call does not delay the caller.
        await Task.Yield();
        _stopping.Cancel();
    }

    private async Task RunAsync(WatchCreateRequest request)
    {
        StoreUnavailableException failure;
        try
        {
            await _client.WatchAsync(request, OnResponse, _stopping.Token);
            failure = _client.CreateError("ended a watch; reconnecting");
        }
        catch (StoreUnavailableException exception)
        {
            failure = exception;
        }
        catch (Exception exception)
        {
            // Report every exception. Listeners would wait forever for a watch that ended without notifying them.
            failure = _client.CreateError(
                $"ended a watch ({exception.GetType().Name}: {UntrustedText.Line(exception.Message)}); reconnecting");
        }

        _failure = failure;
        _started.TrySetException(failure);
        _ = _started.Task.Exception; // Observe the exception, because the task may have no awaiter.
        _onStateChanged();
    }

    private void OnResponse(WatchResponse response)
    {
        if (response.Canceled)
        {
            var reason = response.CompactRevision > 0
                ? "its history was compacted"
                : UntrustedText.Line(response.CancelReason);
            throw _client.CreateError($"ended a watch ({reason}); reconnecting");
        }

        if (response.Created && _started.TrySetResult())
            _onStateChanged();
        foreach (var change in response.Events)
            _onEvent(new WatchEvent(KeyValue.Of(change.Kv), change.Type == Mvccpb.Event.Types.EventType.Delete));
    }
}
