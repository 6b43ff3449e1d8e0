namespace AspireElection;

/// <summary>
/// Broadcasts items to subscribers, which can join and leave at any time. Each subscriber has its own bounded queue, so
/// a slow one loses its oldest items and never blocks the publisher. An instance without subscribers costs almost
/// nothing.
/// </summary>
/// <param name="capacity">The number of items buffered per subscriber.</param>
/// <param name="dropped">Called for each item that is dropped because a subscriber is too slow.</param>
internal sealed class FanOut<T>(int capacity, Action? dropped = null)
{
    // The array is copy-on-write, so publishing needs no lock.
    private Subscription<T>[] _subscribers = [];
    private volatile bool _completed;
    private Exception? _error;

    public int SubscriberCount => Volatile.Read(ref _subscribers).Length;

    /// <summary>Sends an item to all current subscribers and returns their number.</summary>
    public int Publish(T item)
    {
        var subscribers = Volatile.Read(ref _subscribers);
        foreach (var subscriber in subscribers)
            subscriber.Enqueue(item);
        return subscribers.Length;
    }

    public Subscription<T> Subscribe() => Join(new Subscription<T>(this, capacity));

    /// <summary>Creates a subscription whose first item is <paramref name="first"/>.</summary>
    public Subscription<T> Subscribe(T first)
    {
        var subscription = new Subscription<T>(this, capacity);
        subscription.Enqueue(first);
        return Join(subscription);
    }

    /// <summary>Completes every subscription after its buffered items, optionally with an error.</summary>
    public void Complete(Exception? error = null)
    {
        _error = error;
        _completed = true;
        // The barrier ensures that a concurrent subscriber either sees the completed flag or is in the array below.
        Interlocked.MemoryBarrier();
        foreach (var subscriber in Volatile.Read(ref _subscribers))
            subscriber.Complete(error);
    }

    public void Leave(Subscription<T> subscription) => Replace(all => [.. all.Where(s => s != subscription)]);

    /// <summary>Reports that a slow subscriber's oldest item was dropped.</summary>
    public void ReportDropped() => dropped?.Invoke();

    private Subscription<T> Join(Subscription<T> subscription)
    {
        Replace(all => [.. all, subscription]);
        // Check for completion after adding the subscriber, so that one that races with Complete does not wait forever.
        if (_completed)
            subscription.Complete(_error);
        return subscription;
    }

    private void Replace(Func<Subscription<T>[], Subscription<T>[]> update)
    {
        Subscription<T>[] before;
        do
            before = Volatile.Read(ref _subscribers);
        while (Interlocked.CompareExchange(ref _subscribers, update(before), before) != before);
    }
}
