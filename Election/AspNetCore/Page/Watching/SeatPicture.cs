namespace AspireElection.Dashboard.Watching;

/// <summary>Applies lease observations to a snapshot and derives the state of the lease from it.</summary>
internal static class SeatPicture
{
    private static readonly TimeSpan Late = TimeSpan.FromMilliseconds(300);

    public static ElectionPicture With(this ElectionPicture before, Sighting sighting, TimeProvider clock)
    {
        if (sighting.Leader is not { } leader)
            return before with { Leader = null, Vacancy = before.Vacancy ?? VacancyAfter(before, sighting.Released, clock) };
        var left = Left(sighting.EndsAt, clock);
        var sameTerm = before.Leader?.Term == leader.Term;
        return before with
        {
            Leader = leader,
            Vacancy = null,
            VacancyBefore = sameTerm ? before.VacancyBefore : before.Vacancy,
            LeaseEndsAt = sighting.EndsAt,
            LeaseLength = sameTerm && before.LeaseLength > left ? before.LeaseLength : left,
            RenewedAt = sameTerm && before.LeaseEndsAt == sighting.EndsAt ? before.RenewedAt : clock.GetTimestamp(),
            RenewalsApart = !sameTerm ? default : before.LeaseEndsAt == sighting.EndsAt ? before.RenewalsApart : Longer(before.RenewalsApart, Apart(before, clock)),
        };
    }

    /// <summary>Whether a renewal is overdue by more than a busy machine would explain.</summary>
    public static bool MissesRenewal(this ElectionPicture snapshot, TimeProvider clock) =>
        snapshot.RenewalsApart > TimeSpan.Zero && clock.GetElapsedTime(snapshot.RenewedAt) > snapshot.RenewalsApart * 1.2 + Late;

    /// <summary>The remaining lease time, which is negative after the lease has expired.</summary>
    public static TimeSpan LeaseLeft(this ElectionPicture snapshot, TimeProvider clock) => Left(snapshot.LeaseEndsAt, clock);

    /// <summary>
    /// The time since the last renewal, capped at half the lease duration. A healthy leader renews within that time, so
    /// a longer interval indicates a fault and must not become the baseline.
    /// </summary>
    private static TimeSpan Apart(ElectionPicture before, TimeProvider clock) =>
        clock.GetElapsedTime(before.RenewedAt) is var apart && apart < before.LeaseLength / 2 ? apart : before.LeaseLength / 2;

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan Left(long endsAt, TimeProvider clock) =>
        TimeSpan.FromSeconds((endsAt - clock.GetTimestamp()) / (double)clock.TimestampFrequency);

    private static Vacancy VacancyAfter(ElectionPicture before, bool released, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        if (before.Leader is null)
            return new Vacancy(now, true, null, released);
        // If the leader stopped responding earlier, the vacancy began then and not when the lease became free.
        if (before.Life is { EndedAt: { } ended } life && life.Term == before.Leader.Term)
            return new Vacancy(ended, false, before.Leader, released);
        var left = before.LeaseLeft(clock);
        return new Vacancy(!released && left < TimeSpan.Zero ? now + left : now, false, before.Leader, released);
    }
}
