using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Converts timestamps between a store's clock and its caller's. Two clocks differ in origin and frequency, and their
/// offset changes if only one of them runs while the machine is suspended.
/// </summary>
internal readonly struct StoreTime(IElectionStore store, TimeProvider own)
{
    private readonly TimeProvider _store = StoreCapabilities.Of(store).Clock ?? own;

    /// <summary>Reads both clocks, in an order that makes conversions err toward earlier timestamps.</summary>
    public Moment Now => new(own.GetTimestamp(), _store.GetTimestamp());

    private bool IsSame => ReferenceEquals(_store, own);

    public Sighting FromStore(Sighting sighting) =>
        IsSame || sighting.Leader is null ? sighting : sighting with { EndsAt = ToOwn(sighting.EndsAt, Now) };

    public Sighting ToStore(Sighting sighting) => IsSame || sighting.Leader is null
        ? sighting
        : sighting with { EndsAt = _store.After(own.GetElapsedTime(own.GetTimestamp(), sighting.EndsAt)) };

    /// <summary>
    /// Converts the start of a trust window. If the offset changed since <paramref name="requested"/>, the earlier
    /// result counts, so that a suspend between the request and the response cannot extend the window.
    /// </summary>
    public Grant FromStore(Grant grant, Moment requested) => IsSame
        ? grant
        : grant with { AnchoredAt = Math.Min(ToOwn(grant.AnchoredAt, requested), ToOwn(grant.AnchoredAt, Now)) };

    private long ToOwn(long timestamp, Moment at) => at.Own + _store.GetElapsedTime(at.Store, timestamp).ToTicksOf(own);

    public readonly record struct Moment(long Own, long Store);
}
