using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs;

/// <summary>
/// Compares cron schedules with a reference that reads a zone's clock every quarter of an hour, and uses neither Cronos
/// nor the library.
/// </summary>
public sealed class CronZoneTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan Margin = TimeSpan.FromHours(27);
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly Sample[] Samples =
    [
        new("0 * * * *", IsInterval: true, time => time.Minute == 0),
        new("@hourly", IsInterval: true, time => time.Minute == 0),
        new("*/15 0-2 * * *", IsInterval: true, time => time.Hour <= 2),
        new("0 30 1/2 * * *", IsInterval: true, time => time.Minute == 30 && time.Hour % 2 == 1),
        new("@daily", IsInterval: false, time => time.TimeOfDay == TimeSpan.Zero),
        new("30 1 * * *", IsInterval: false, time => time is { Hour: 1, Minute: 30 }),
        new("0 2 * * SUN", IsInterval: false, time => time is { Hour: 2, Minute: 0, DayOfWeek: DayOfWeek.Sunday }),
        new("0,45 23,1,2,3 * * *", IsInterval: false, time => time is { Hour: 23 or 1 or 2 or 3, Minute: 0 or 45 }),
    ];

    [Fact, Suite(TestSuite.Slow)]
    public void Every_system_zone_matches_the_reference_around_each_change_in_two_years()
    {
        var changes = 0;
        foreach (var zone in TimeZoneInfo.GetSystemTimeZones())
        {
            foreach (var change in ListChanges(zone))
            {
                changes++;
                foreach (var sample in Samples)
                    Compare(sample, zone, change - Margin, change + Margin);
            }
        }

        Assert.True(changes > 100, $"The system's zones have only {changes} changes.");
    }

    [Theory]
    [InlineData("30 1 29 3 *", "2026-03-29T01:00:00Z")]
    [InlineData("30 1 25 10 *", "2026-10-25T00:30:00Z")]
    [InlineData("30 2 25 10 *", "2026-10-25T02:30:00Z")]
    [InlineData("0 0 1 7 *", "2026-06-30T23:00:00Z")]
    [InlineData("0 0 29 2 *", "2028-02-29T00:00:00Z")]
    public void A_distant_occurrence_in_Dublin_is_that_of_London(string expression, DateTimeOffset expected)
    {
        // Without ICU, Windows has only its own ID, which is the same for both cities.
        string[] zones = OperatingSystem.IsWindows() ? ["GMT Standard Time"] : ["Europe/Dublin", "Europe/London"];

        Assert.All(zones, zone => Assert.Equal(expected, JobSchedule.Cron(expression, zone).NextAfter(Start)));
    }

    private static IEnumerable<DateTimeOffset> ListChanges(TimeZoneInfo zone) =>
        from hour in Enumerable.Range(0, 2 * 365 * 24 / 6)
        let time = Start.AddHours(hour * 6)
        where zone.GetUtcOffset(time) != zone.GetUtcOffset(time.AddHours(6))
        select time;

    private static void Compare(Sample sample, TimeZoneInfo zone, DateTimeOffset first, DateTimeOffset last)
    {
        var schedule = JobSchedule.Cron(sample.Expression, zone.Id);
        var due = new Queue<DateTimeOffset>(ListDue(sample, zone, first));
        for (var time = first; time < last; time += Step)
        {
            Check(time.AddTicks(-1));
            Check(time);
        }

        void Check(DateTimeOffset time)
        {
            while (due.Peek() <= time)
                due.Dequeue();

            var actual = schedule.NextAfter(time);
            if (actual?.EqualsExact(due.Peek()) != true)
                Assert.Fail($"'{schedule}' after {time:O} is due at {actual:O} instead of {due.Peek():O}.");
        }
    }

    /// <summary>
    /// A time is due when the clock first reaches or passes it, with its date. An interval is also due in a repeat.
    /// </summary>
    private static IEnumerable<DateTimeOffset> ListDue(Sample sample, TimeZoneInfo zone, DateTimeOffset first)
    {
        var reached = TimeZoneInfo.ConvertTime(first - Step, zone).DateTime;
        for (var time = first; time < first.AddDays(10); time += Step)
        {
            var local = TimeZoneInfo.ConvertTime(time, zone);
            var isDue = sample.IsInterval && sample.Matches(local.DateTime);
            var offset = local.Offset;
            while (reached < local.DateTime)
            {
                reached += Step;
                isDue |= sample.Matches(reached);
                if (!sample.IsInterval && reached.Date < local.Date && sample.Matches(reached))
                    offset = zone.GetUtcOffset(time - Step);
            }

            if (isDue)
                yield return local.ToOffset(offset);
        }
    }

    private sealed record Sample(string Expression, bool IsInterval, Func<DateTime, bool> Matches);
}
