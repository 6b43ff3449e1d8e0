using AspireElection.Timing;

namespace AspireElection.Stores.Redis;

/// <summary>
/// The latest known state of a lease. Messages and responses arrive on two connections, in any order.
/// </summary>
internal sealed class HeardSeat(TimeProvider clock)
{
    private SeatState? _state;
    private long _endsAt;
    private long _heardAt;

    public (SeatState? State, long EndsAt) Newest
    {
        get
        {
            lock (this)
                return (_state, _endsAt);
        }
    }

    /// <summary>Stores a state that was just received, unless a newer one is already stored.</summary>
    /// <param name="state">The received state.</param>
    /// <param name="askedAt">
    /// When the request was sent, or <see cref="long.MinValue"/> for a published message. Anything received before that
    /// time is older.
    /// </param>
    public bool Hear(SeatState state, long askedAt)
    {
        var now = clock.GetTimestamp();
        lock (this)
        {
            if (_state is { } last && _heardAt >= askedAt && IsOlder(state, last))
                return false;
            // Joining the queue publishes no message, so a response that overtook this message has the more recent
            // queue.
            if (askedAt == long.MinValue && _state is { } answer && (state.Token, state.Number) == (answer.Token, answer.Number))
                state = state with { Waiting = answer.Waiting, Line = answer.Line };
            (_state, _heardAt, _endsAt) = (state, now, now + state.Left.ToTicksOf(clock));
            return true;
        }
    }

    /// <summary>
    /// A state without a token is never older: it means that the server lost its data, which invalidates all earlier
    /// states.
    /// </summary>
    private static bool IsOlder(SeatState state, SeatState last) =>
        state.Token > 0 && (state.Token, state.Number).CompareTo((last.Token, last.Number)) < 0;
}
