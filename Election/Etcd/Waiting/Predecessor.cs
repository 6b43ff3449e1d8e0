using AspireElection.Timing;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// Watches the key directly ahead of a waiting candidate, starting at the revision at which it was read.
/// </summary>
internal sealed class Predecessor : IDisposable
{
    private readonly SeatCache _cache;
    private readonly Place _place;
    private readonly WatchStream _watch;
    private volatile bool _isDeleted;

    public Predecessor(EtcdCalls calls, SeatCache cache, Place place, long revision, Wake wake)
    {
        (_cache, _place) = (cache, place);
        _watch = new WatchStream(calls, place.Key, revision + 1, Hear, wake.Set);

        void Hear(WatchEvent told)
        {
            _isDeleted |= told.IsDeleted && told.Key.Key == place.Key;
            wake.Set();
        }
    }

    /// <summary>
    /// Whether the key is gone. This also uses the queue head that heartbeats read, because the watch may be dead.
    /// </summary>
    public bool IsGone => _isDeleted || _cache.HasPassed(_place);

    public bool IsWatched => _watch.Trouble is null;

    public void Dispose() => _watch.Dispose();
}
