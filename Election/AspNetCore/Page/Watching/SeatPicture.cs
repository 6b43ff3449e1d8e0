namespace AspireElection.Dashboard.Watching;

/// <summary>How a sighting of the seat changes the picture.</summary>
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

    /// <summary>Whether the leader has let the time pass in which it renews, by more than what a busy machine needs.</summary>
    public static bool MissesRenewal(this ElectionPicture picture, TimeProvider clock) =>
        picture.RenewalsApart > TimeSpan.Zero && clock.GetElapsedTime(picture.RenewedAt) > picture.RenewalsApart * 1.2 + Late;

    /// <summary>How long the lease lasts still; below zero when it has run out.</summary>
    public static TimeSpan LeaseLeft(this ElectionPicture picture, TimeProvider clock) => Left(picture.LeaseEndsAt, clock);

    /// <summary>Who renews at all does so within half a lease; what took longer was trouble, and is no measure.</summary>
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
        // Who ceased to answer a while ago did not give the seat back just now.
        if (before.Life is { EndedAt: { } ended } life && life.Term == before.Leader.Term)
            return new Vacancy(ended, false, before.Leader, released);
        var left = before.LeaseLeft(clock);
        return new Vacancy(!released && left < TimeSpan.Zero ? now + left : now, false, before.Leader, released);
    }
}
