using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Watches the etcd key directly ahead of a waiting candidate in the queue, starting at the revision at which the queue
/// was read.
/// </summary>
internal sealed class Predecessor : IDisposable
{
    private readonly LeaseCache _cache;
    private readonly QueueRecord _entry;
    private readonly WatchStream _watch;
    private volatile bool _isDeleted;

    public Predecessor(EtcdClient client, LeaseCache cache, QueueRecord entry, long revision, WakeSignal wakeSignal)
    {
        (_cache, _entry) = (cache, entry);
        _watch = new WatchStream(client, entry.Key, revision + 1, OnChanged, wakeSignal.Set);

        void OnChanged(WatchEvent change)
        {
            _isDeleted |= change.IsDeleted && change.Key.Key == entry.Key;
            wakeSignal.Set();
        }
    }

    /// <summary>
    /// Whether the preceding candidate's key is gone. This also uses the queue head that heartbeats read, because the
    /// watch may be dead.
    /// </summary>
    public bool IsGone => _isDeleted || _cache.HasPassed(_entry);

    public bool IsWatched => _watch.Error is null;

    public void Dispose() => _watch.Dispose();
}
