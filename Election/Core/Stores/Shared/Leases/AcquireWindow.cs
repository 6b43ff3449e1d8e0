using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// When a waiting candidate may try to acquire the lease, unless a notification arrives first. Times are timestamps of
/// the candidate's clock.
/// </summary>
/// <param name="FreeAt">When the lease, or its reservation for another candidate, expires.</param>
/// <param name="LostUntil">See <see cref="Candidacy.LostUntil"/>.</param>
/// <param name="Ahead">The number of candidates that try to acquire the lease before this one.</param>
/// <param name="Slot">
/// The delay per candidate ahead in the queue, which prevents a thundering herd. It exceeds the time needed to learn
/// that another candidate acquired the lease.
/// </param>
/// <param name="RecheckAt">When to check the lease again regardless of notifications.</param>
internal readonly record struct AcquireWindow(
    long FreeAt, long LostUntil = long.MinValue, int Ahead = 0, TimeSpan Slot = default, long RecheckAt = long.MaxValue)
{
    private static readonly TimeSpan MaxReservation = TimeSpan.FromMilliseconds(250);

    public static AcquireWindow Now => new(long.MinValue);

    /// <summary>
    /// Creates an acquire window that never opens by itself, so that the lease must be checked again.
    /// </summary>
    public static AcquireWindow NotYet(long recheckAt) => new(long.MaxValue, RecheckAt: recheckAt);

    /// <summary>
    /// Returns how long a released lease is reserved for the successor, which is also how long a hung successor delays
    /// the others.
    /// </summary>
    public static TimeSpan GetReservation(TimeSpan leaseDuration) =>
        leaseDuration / 4 < MaxReservation ? leaseDuration / 4 : MaxReservation;

    public long DueAt(TimeProvider clock) => Math.Max(FreeAt, LostUntil) + (Ahead * Slot).ToTicksOf(clock);
}
