namespace AspireElection.Tests.Histories;

/// <summary>
/// The global simulated time, in ticks of 100 ns, and its event queue. No node can read this time. It advances only by
/// jumping to the next event.
/// </summary>
internal sealed class TrueTime
{
    private readonly PriorityQueue<ScheduledEvent, (long Due, long Order)> _due = new(256);
    private long _order;

    public long Now { get; private set; }

    public void At(long due, ScheduledEvent scheduledEvent)
    {
        scheduledEvent.Due = due < Now ? Now : due;
        scheduledEvent.Order = ++_order;
        _due.Enqueue(scheduledEvent, (scheduledEvent.Due, scheduledEvent.Order));
    }

    public void At(long due, Action action) => At(due, new ActionEvent(action));

    public void After(long ticks, Action action) => At(Now + ticks, action);

    /// <summary>Advances to the next event and returns it, or returns null if there is none.</summary>
    public ScheduledEvent? Next()
    {
        while (_due.TryDequeue(out var next, out var at))
        {
            // Skip the queue entry if its event has been rescheduled or canceled.
            if (next.Order != at.Order)
                continue;
            Now = at.Due;
            next.Order = 0;
            return next;
        }

        return null;
    }

    private sealed class ActionEvent(Action action) : ScheduledEvent
    {
        public override void Fire() => action();
    }
}

/// <summary>An event that is scheduled at an instant of true time.</summary>
internal abstract class ScheduledEvent
{
    public long Due { get; set; }

    /// <summary>The sequence number that orders events at the same instant, or 0 if the event is canceled.</summary>
    public long Order { get; set; }

    public abstract void Fire();
}
