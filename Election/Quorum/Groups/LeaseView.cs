using AspireElection.Stores.Quorum.StateMachine;
using AspireElection.Stores.Quorum.Wire;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <summary>One peer's view of the lease.</summary>
/// <param name="Term">The latest term whose holder is known; 0 before the first election.</param>
/// <param name="Holder">The holder of that term; null before the first election.</param>
/// <param name="Remaining">The remaining lease time; zero if the lease has expired or its expiry is unknown.</param>
/// <param name="Released">Whether the holder released the lease.</param>
internal sealed record LeaseView(long Term, Holder? Holder, TimeSpan Remaining, bool Released)
{
    public static LeaseView? Parse(ReadOnlyMemory<byte> bytes) => Bytes.TryRead(bytes, r => new LeaseView(
        r.ReadInt64(), r.ReadBoolean() ? Holder.Read(r) : null, r.ReadDuration(), r.ReadBoolean()));

    public byte[] ToBytes() => Bytes.Write(w =>
    {
        w.Write(Term);
        w.Write(Holder is not null);
        Holder?.Write(w);
        w.Write(Remaining);
        w.Write(Released);
    });

    /// <summary>
    /// Returns the more recent of two views of the lease: the later term, then the one that is released, then the later
    /// expiry.
    /// </summary>
    public LeaseView Newer(LeaseView other)
    {
        if (other.Term != Term)
            return other.Term > Term ? other : this;
        if (other.Released != Released)
            return other.Released ? other : this;
        return other.Remaining > Remaining ? other : this;
    }

    public Sighting ToSighting(TimeProvider clock) => Holder is { } holder && !Released && Remaining > TimeSpan.Zero
        ? new Sighting(holder.ToLeader(Term), clock.After(Remaining))
        : new Sighting(null, 0, Released);
}
