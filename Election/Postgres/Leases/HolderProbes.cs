using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Detects the end of the sessions that hold partitions, without a session to wait in. One lease of each holder is
/// requested several times per second, and all holders share that statement. A release is notified instead.
/// </summary>
internal sealed class HolderProbes(TimeProvider clock)
{
    private const int ProbesPerRetryPeriod = 8;

    private readonly Dictionary<long, HashSet<LeaseQueue>> _byHolder = [];
    private readonly Dictionary<LeaseQueue, long> _holders = [];
    private long _dueAt;
    private TimeSpan _period;

    public long NextDueAt => _byHolder.Count == 0 ? long.MaxValue : _dueAt;

    /// <summary>Returns when to request the queue's lease, in case the notification of its release is lost.</summary>
    public long Add(LeaseQueue queue, long holder)
    {
        _period = queue.First.RetryPeriod / ProbesPerRetryPeriod;
        if (!_byHolder.TryGetValue(holder, out var queues))
            _byHolder[holder] = queues = [];
        queues.Add(queue);
        _holders[queue] = holder;
        return clock.After(queue.First.LeaseDuration);
    }

    public void Remove(LeaseQueue queue)
    {
        if (_holders.Remove(queue, out var holder) && _byHolder[holder].Remove(queue) && _byHolder[holder].Count == 0)
            _byHolder.Remove(holder);
    }

    /// <summary>Returns one queue of each holder if a probe is due.</summary>
    public List<LeaseQueue> TakeDue()
    {
        if (clock.GetTimestamp() < NextDueAt)
            return [];
        _dueAt = clock.After(_period);
        return [.. _byHolder.Values.Select(queues => queues.First())];
    }

    /// <summary>Returns the other queues of a queue's holder if its lease now has another holder, or none.</summary>
    public List<LeaseQueue> TakeOthersIfChanged(LeaseQueue queue, long holder) =>
        _holders.TryGetValue(queue, out var previous) && previous != holder
            ? [.. _byHolder[previous].Where(other => other != queue)]
            : [];
}
