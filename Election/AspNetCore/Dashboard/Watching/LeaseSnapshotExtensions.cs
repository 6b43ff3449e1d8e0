namespace AspireElection.Dashboard.Watching;

/// <summary>Applies lease observations to an election's snapshot and derives the state of the lease from it.</summary>
internal static class LeaseSnapshotExtensions
{
    private static readonly TimeSpan RenewalTolerance = TimeSpan.FromMilliseconds(300);
    public static readonly TimeSpan ExpiryGrace = TimeSpan.FromMilliseconds(300);

    public static MonitorSnapshot With(this MonitorSnapshot before, Sighting observation, TimeProvider clock)
    {
        if (observation.Leader is not { } leader)
            return before with
            {
                Leader = null,
                Vacancy = before.Vacancy ?? VacancyAfter(before, observation.Released, clock),
            };
        var left = TimeUntil(observation.EndsAt, clock);
        var sameTerm = before.Leader?.Term == leader.Term;
        return before with
        {
            Leader = leader,
            Vacancy = null,
            PreviousVacancy = sameTerm ? before.PreviousVacancy : before.Vacancy,
            LeaseEndsAt = observation.EndsAt,
            LeaseDuration = sameTerm && before.LeaseDuration > left ? before.LeaseDuration : left,
            RenewedAt = sameTerm && before.LeaseEndsAt == observation.EndsAt ? before.RenewedAt : clock.GetTimestamp(),
            RenewalInterval = sameTerm ? LongestRenewalInterval(before, observation, clock) : TimeSpan.Zero,
        };
    }

    /// <summary>Whether a renewal is overdue by more than a busy machine would explain.</summary>
    public static bool IsRenewalOverdue(this MonitorSnapshot snapshot, TimeProvider clock) =>
        snapshot.SeesRenewals && snapshot.RenewalInterval > TimeSpan.Zero &&
        clock.GetElapsedTime(snapshot.RenewedAt) > snapshot.RenewalInterval * 1.2 + RenewalTolerance;

    /// <summary>Whether the lease is known to have expired, although the store has not reported it as free.</summary>
    public static bool HasLeaseExpired(this MonitorSnapshot snapshot, TimeProvider clock) =>
        snapshot.SeesRenewals && snapshot.LeaseRemaining(clock) < -ExpiryGrace;

    /// <summary>The remaining lease time, which is negative after the lease has expired.</summary>
    public static TimeSpan LeaseRemaining(this MonitorSnapshot snapshot, TimeProvider clock) =>
        TimeUntil(snapshot.LeaseEndsAt, clock);

    private static TimeSpan LongestRenewalInterval(MonitorSnapshot before, Sighting observation, TimeProvider clock)
    {
        var wasRenewed = before.LeaseEndsAt != observation.EndsAt;
        return wasRenewed ? Max(before.RenewalInterval, TimeSinceRenewal(before, clock)) : before.RenewalInterval;
    }

    /// <summary>
    /// The time since the last renewal, capped at half the lease duration. A healthy leader renews within that time, so
    /// a longer interval indicates a fault and must not become the expected renewal interval.
    /// </summary>
    private static TimeSpan TimeSinceRenewal(MonitorSnapshot before, TimeProvider clock) =>
        clock.GetElapsedTime(before.RenewedAt) is var elapsed && elapsed < before.LeaseDuration / 2
            ? elapsed
            : before.LeaseDuration / 2;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan TimeUntil(long endsAt, TimeProvider clock) =>
        TimeSpan.FromSeconds((endsAt - clock.GetTimestamp()) / (double)clock.TimestampFrequency);

    private static Vacancy VacancyAfter(MonitorSnapshot before, bool released, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        if (before.Leader is null)
            return new Vacancy(now, true, null, released);
        // If the leader stopped responding earlier, the leaderless period began then and not when the lease became
        // free.
        if (before.Liveness is { EndedAt: { } ended } liveness && liveness.Term == before.Leader.Term)
            return new Vacancy(ended, false, before.Leader, released);
        if (!before.SeesRenewals)
            return new Vacancy(now, IsLowerBound: before.Outage is not null, before.Leader, released);
        var left = before.LeaseRemaining(clock);
        return new Vacancy(!released && left < TimeSpan.Zero ? now + left : now, false, before.Leader, released);
    }
}
