using AspireElection.Timing;

namespace AspireElection.Stores.Redis;

/// <summary>
/// When a candidate in line asks for the seat again, from all that it was told. Answers and messages come over two
/// connections and on several threads: each is weighed as a whole, or the answer before a message would undo what the
/// message said.
/// </summary>
internal sealed class NextTry(TimeProvider clock, Candidacy candidacy)
{
    /// <summary>The server counts whole milliseconds.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);

    private readonly HeardSeat _heard = new(clock);
    private readonly string _me = candidacy.Id.ToString();

    // The first try puts the candidate in line, whatever it has heard before.
    private bool _now = true;
    private Refusal _refused;
    private int _rank;
    private long _orphan;
    private long _knownUntil;

    /// <summary>Which seat was not given because of a term that somebody may still trust in.</summary>
    private enum Refusal
    {
        None,

        /// <summary>A free one: that of a server that may have lost its data.</summary>
        Free,

        /// <summary>One that is reserved for this very candidate, or held by its orphan.</summary>
        Own,
    }

    /// <summary>What was last heard of the seat.</summary>
    public SeatState? Seat => _heard.Newest.State;

    public Prospect Prospect
    {
        get
        {
            lock (this)
            {
                if (_now || _heard.Newest is not { State: { } state, EndsAt: var endsAt })
                    return Prospect.Now;
                var tick = Tick.ToTicksOf(clock);
                var lostUntil = _refused == Refusal.None ? long.MinValue : _knownUntil + tick;
                return _refused == Refusal.Own
                    ? new Prospect(long.MinValue, lostUntil)
                    : new Prospect(endsAt + tick, lostUntil, state.RankOf(_me, _rank), Slot);
            }
        }
    }

    private TimeSpan Slot => TimeSpan.FromMilliseconds(Math.Clamp(candidacy.LeaseDuration.TotalMilliseconds / 50, 2, 5));

    /// <summary>It is asked for now: what was told until here is used up.</summary>
    /// <returns>
    /// The terms that somebody may still trust in. Which of them the server does not remember it alone knows, so it is asked again after the first end.
    /// And a term of this very candidate whose grant it never heard of; 0 when there is none.
    /// </returns>
    public (long[] Known, long Orphan) Begin()
    {
        lock (this)
        {
            (_now, _refused) = (false, Refusal.None);
            var known = candidacy.TrustedTerms(clock).ToList();
            _knownUntil = known.Min(t => (long?)t.EndsAt) ?? long.MinValue;
            return ([.. known.Select(t => t.Leader!.Term)], _orphan);
        }
    }

    /// <summary>It is this candidate's turn, or nobody knows what it was not told.</summary>
    public void Now()
    {
        lock (this)
            _now = true;
    }

    /// <summary>The seat was asked for and not given.</summary>
    /// <param name="state">The seat instead.</param>
    /// <param name="askedAt">When it was asked for.</param>
    /// <param name="orphan">The orphan that was named.</param>
    /// <param name="rank">How many stand before.</param>
    public void Refused(SeatState state, long askedAt, long orphan, int rank)
    {
        lock (this)
        {
            _rank = rank;
            Hear(state, askedAt, state switch
            {
                { Kind: SeatKind.Free } => Refusal.Free,
                _ when state.Holder == _me && (state.Kind == SeatKind.Reserved || state.Token == orphan) => Refusal.Own,
                _ => Refusal.None,
            });
        }
    }

    /// <summary>A message came; true when the wait has to look at its instant again.</summary>
    public bool Told(SeatState state)
    {
        lock (this)
        {
            // A renewal only moves the instant away, and the wait looks at it in slices anyway.
            return Hear(state, long.MinValue, Refusal.None) && (state.Kind != SeatKind.Held || _now);
        }
    }

    private bool Hear(SeatState state, long askedAt, Refusal refused)
    {
        // What is older than the news refuses nothing any more.
        if (!_heard.Hear(state, askedAt))
            return false;
        _refused = refused;
        var endsAt = _heard.Newest.EndsAt;
        if (state.Kind == SeatKind.Held || state.WasReleased)
            candidacy.Saw(state.ToSighting(endsAt));
        if (state.Holder == _me)
        {
            // Reserved for this candidate; or held by it, although no grant ever arrived: that term is its orphan.
            if (state.Kind == SeatKind.Held)
                _orphan = state.Token;
            // Unless it was just refused: until the term ends that somebody may still trust in.
            _now |= refused != Refusal.Own;
        }

        return true;
    }
}
