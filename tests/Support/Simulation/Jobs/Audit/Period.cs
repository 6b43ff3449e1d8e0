namespace AspireElection.Tests.Jobs.Audit;

/// <summary>The time from <paramref name="From"/> until before <paramref name="Until"/>.</summary>
internal record Period(DateTimeOffset From, DateTimeOffset Until)
{
    public static DateTimeOffset Always { get; } = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static DateTimeOffset Never { get; } = new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    public static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;

    public bool Contains(DateTimeOffset time) => Overlaps(time, time);

    public bool Overlaps(DateTimeOffset first, DateTimeOffset last) => From <= last && Until > first;
}

/// <summary>A period in which an input of a job had one value.</summary>
internal sealed record Period<T>(T Value, DateTimeOffset From, DateTimeOffset Until) : Period(From, Until);

internal static class PeriodExtensions
{
    /// <summary>Selects a part of each value, and joins the consecutive periods in which it is the same.</summary>
    public static List<Period<TPart>> Project<T, TPart>(this IEnumerable<Period<T>> periods, Func<T, TPart> select)
    {
        List<Period<TPart>> parts = [];
        foreach (var period in periods)
        {
            var part = select(period.Value);
            if (parts.Count > 0 && Equals(parts[^1].Value, part))
                parts[^1] = parts[^1] with { Until = period.Until };
            else
                parts.Add(new(part, period.From, period.Until));
        }

        return parts;
    }

    /// <summary>
    /// Extends each period until the next value has certainly taken effect. A value may then be in effect throughout
    /// its period, and is certainly in effect while no other period overlaps it.
    /// </summary>
    public static List<Period<T>> ExtendUntilReplaced<T>(
        this IReadOnlyList<Period<T>> periods, Func<DateTimeOffset, DateTimeOffset> settledAfter) =>
    [
        .. periods.Select((period, index) =>
            period with { Until = index + 1 < periods.Count ? settledAfter(periods[index + 1].From) : Period.Never }),
    ];

    public static IEnumerable<T> During<T>(
        this IEnumerable<Period<T>> periods, DateTimeOffset first, DateTimeOffset last) =>
        periods.Where(period => period.Overlaps(first, last)).Select(period => period.Value);

    public static IEnumerable<T> At<T>(this IEnumerable<Period<T>> periods, DateTimeOffset time) =>
        periods.During(time, time);
}
