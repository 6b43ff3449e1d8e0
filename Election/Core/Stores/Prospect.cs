using AspireElection.Timing;

namespace AspireElection;

/// <summary>When a candidate in line may take the seat, unless news comes. Instants are timestamps of its own clock.</summary>
/// <param name="FreeAt">The end of the lease, or of a reservation for somebody else.</param>
/// <param name="LostUntil">See <see cref="Candidacy.LostUntil"/>.</param>
/// <param name="Ahead">How many try before this candidate.</param>
/// <param name="Slot">The time that each of them has, so that not all rush at once: longer than it takes to hear of a grant.</param>
/// <param name="LookAgainAt">When to look again in any case.</param>
internal readonly record struct Prospect(
    long FreeAt, long LostUntil = long.MinValue, int Ahead = 0, TimeSpan Slot = default, long LookAgainAt = long.MaxValue)
{
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMilliseconds(250);

    public static Prospect Now => new(long.MinValue);

    /// <summary>Time alone will not free the seat: another look has to tell.</summary>
    public static Prospect NotYet(long lookAgainAt) => new(long.MaxValue, LookAgainAt: lookAgainAt);

    /// <summary>For how long a released seat is reserved for its successor: what one that hangs costs the others.</summary>
    public static TimeSpan TurnOf(TimeSpan lease) => lease / 4 < LongestTurn ? lease / 4 : LongestTurn;

    public long DueAt(TimeProvider clock) => Math.Max(FreeAt, LostUntil) + (Ahead * Slot).ToTicksOf(clock);
}
