using AspireElection.Timing;

namespace AspireElection.Stores.Redis;

/// <summary>
/// The latest known state of a lease. Pub/sub messages and script responses arrive on two connections, in any order.
/// </summary>
internal sealed class LeaseStateCache(TimeProvider clock)
{
    private LeaseState? _state;
    private long _endsAt;
    private long _updatedAt;

    public (LeaseState? State, long EndsAt) Latest
    {
        get
        {
            lock (this)
                return (_state, _endsAt);
        }
    }

    /// <summary>Stores a lease state that was just received, unless a newer one is already stored.</summary>
    /// <param name="state">The received lease state.</param>
    /// <param name="requestedAt">
    /// When the request was sent, or <see cref="long.MinValue"/> for a published message. Any lease state received
    /// before that time is older.
    /// </param>
    public bool TryUpdate(LeaseState state, long requestedAt)
    {
        var now = clock.GetTimestamp();
        lock (this)
        {
            if (_state is { } last && _updatedAt >= requestedAt && IsOlder(state, last))
                return false;
            // Joining the wait queue publishes no message, so a script response that overtook this pub/sub message has
            // the more recent queue.
            if (requestedAt == long.MinValue && _state is { } cached &&
                (state.Token, state.Sequence) == (cached.Token, cached.Sequence))
                state = state with { QueueLength = cached.QueueLength, QueueHead = cached.QueueHead };
            (_state, _updatedAt, _endsAt) = (state, now, now + state.Remaining.ToTicksOf(clock));
            return true;
        }
    }

    /// <summary>
    /// A lease state without a fencing token is never older: it means that the server lost its data, which invalidates
    /// all earlier states.
    /// </summary>
    private static bool IsOlder(LeaseState state, LeaseState last) =>
        state.Token > 0 && (state.Token, state.Sequence).CompareTo((last.Token, last.Sequence)) < 0;
}
