namespace AspireElection.Jobs;

/// <summary>The times from one through another. A stored command needs the first to be a whole second.</summary>
internal readonly record struct TimeRange(DateTimeOffset From, DateTimeOffset Through)
{
    private static readonly DateOnly EarliestDate = new(2000, 1, 1);
    private static readonly DateOnly LatestDate = new(2199, 1, 1);

    public static TimeRange All { get; } = new(DateTimeOffset.MinValue, DateTimeOffset.MaxValue);

    public bool IsEmpty => From > Through;

    /// <summary>Returns the times from one date through another in a zone. A date that is null sets no limit.</summary>
    public static TimeRange OfDates(DateOnly? from, DateOnly? through, TimeZoneInfo zone) => new(
        from is null ? All.From : StartOf(Clamp(from.Value), zone),
        through is null ? All.Through : StartOf(Clamp(through.Value).AddDays(1), zone).AddTicks(-1));

    public bool Contains(DateTimeOffset time) => time >= From && time <= Through;

    public TimeRange Intersect(TimeRange other) =>
        new(other.From > From ? other.From : From, other.Through < Through ? other.Through : Through);

    private static DateOnly Clamp(DateOnly date) =>
        DateOnly.FromDayNumber(Math.Clamp(date.DayNumber, EarliestDate.DayNumber, LatestDate.DayNumber));

    /// <summary>Daylight saving skips or repeats midnight in some zones, which a cron schedule resolves.</summary>
    private static DateTimeOffset StartOf(DateOnly date, TimeZoneInfo zone) =>
        new ZonedCron("0 0 * * *", zone).FirstOnOrAfter(date.ToDateTime(TimeOnly.MinValue))!.Value;
}
