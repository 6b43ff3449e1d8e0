namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// The global simulated time, in ticks of 100 ns, and its event queue. No node can read it. It advances only by jumping
/// to the next event.
/// </summary>
internal sealed class TrueTime
{
    private readonly PriorityQueue<Occurrence, (long Due, long Order)> _due = new(256);
    private long _order;

    public long Now { get; private set; }

    public void At(long due, Occurrence occurrence)
    {
        occurrence.Due = due < Now ? Now : due;
        occurrence.Order = ++_order;
        _due.Enqueue(occurrence, (occurrence.Due, occurrence.Order));
    }

    public void At(long due, Action deed) => At(due, new Deed(deed));

    public void After(long ticks, Action deed) => At(Now + ticks, deed);

    /// <summary>Advances to the next event and returns it, or returns null if there is none.</summary>
    public Occurrence? Next()
    {
        while (_due.TryDequeue(out var next, out var at))
        {
            // The event has been rescheduled or canceled.
            if (next.Order != at.Order)
                continue;
            Now = at.Due;
            next.Order = 0;
            return next;
        }

        return null;
    }

    private sealed class Deed(Action deed) : Occurrence
    {
        public override void Happen() => deed();
    }
}

/// <summary>An event that is scheduled at an instant of true time.</summary>
internal abstract class Occurrence
{
    public long Due { get; set; }

    /// <summary>The sequence number that orders events at the same instant, or 0 if the event is canceled.</summary>
    public long Order { get; set; }

    public abstract void Happen();
}
