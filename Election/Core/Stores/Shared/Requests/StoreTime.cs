using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Converts timestamps between a store's clock and its caller's. Two clocks differ in origin and frequency, and their
/// offset changes if only one of them runs while the machine is suspended.
/// </summary>
internal readonly struct StoreTime(IElectionStore store, TimeProvider callerClock)
{
    private readonly TimeProvider _store = StoreCapabilities.Of(store).Clock ?? callerClock;

    /// <summary>
    /// Reads the caller's clock and then the store's, so that conversions err toward earlier timestamps.
    /// </summary>
    public Moment Now => new(callerClock.GetTimestamp(), _store.GetTimestamp());

    private bool IsSameClock => ReferenceEquals(_store, callerClock);

    public Sighting FromStore(Sighting sighting) =>
        IsSameClock || sighting.Leader is null
            ? sighting
            : sighting with { EndsAt = ToCallerTimestamp(sighting.EndsAt, Now) };

    public Sighting ToStore(Sighting sighting) => IsSameClock || sighting.Leader is null
        ? sighting
        : sighting with
        {
            EndsAt = _store.After(callerClock.GetElapsedTime(callerClock.GetTimestamp(), sighting.EndsAt)),
        };

    /// <summary>
    /// Converts the start of a trust window to the caller's clock. If the offset between the clocks changed since
    /// <paramref name="requested"/>, the earlier result counts, so that a suspend between the request and the response
    /// cannot extend the trust window.
    /// </summary>
    public Grant FromStore(Grant grant, Moment requested) => IsSameClock
        ? grant
        : grant with
        {
            AnchoredAt =
                Math.Min(ToCallerTimestamp(grant.AnchoredAt, requested), ToCallerTimestamp(grant.AnchoredAt, Now)),
        };

    private long ToCallerTimestamp(long timestamp, Moment at) =>
        at.Caller + _store.GetElapsedTime(at.Store, timestamp).ToTicksOf(callerClock);

    public readonly record struct Moment(long Caller, long Store);
}
