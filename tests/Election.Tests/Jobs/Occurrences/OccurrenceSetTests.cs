using AspireElection.Jobs;
using AspireElection.Tests.Histories;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Compares the ranges with a plain set of times.</summary>
public sealed class OccurrenceSetTests
{
    private static readonly DateTimeOffset Start = new(2026, 10, 20, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("30 2 * * *", 400)]
    [InlineData("*/30 * * * *", 200)]
    [InlineData("15 1-3 * * MON-FRI", 400)]
    [InlineData("*/20 * 2 * * *", 170)]
    [InlineData("0 0 29 2 *", 4000)]
    public void Counting_agrees_with_listing_across_changes_of_the_offset(string expression, int days)
    {
        var random = new SeededRandom(7);
        foreach (var zone in new[] { "UTC", TimeZones.Berlin, "Australia/Lord_Howe", "Asia/Kathmandu" })
        {
            var schedule = JobSchedule.Cron(expression, zone);
            var from = Start.AddSeconds(random.Next(86_400));
            var through = from.AddDays(days).AddSeconds(random.Next(86_400));

            Assert.Equal(ListTimes(schedule, from, through).Count(), schedule.CountAfter(from, through));
        }
    }

    [Fact]
    public void An_owed_range_whose_time_zone_is_unknown_is_listed()
    {
        var first = new DateTimeOffset(2026, 3, 1, 2, 0, 0, TimeSpan.Zero);
        var range = new OccurrenceRange(first, "0 2 * * * No/Zone", PastRun.Missed)
        {
            Through = first.AddDays(2),
            More = 2,
        };

        var backlog = Backlog.None.Owe(range).ListOwedSpans();

        Assert.Equal((0, 3), (backlog.Owed.Count, backlog.Listed.Count));
    }

    [Fact]
    public void A_years_outage_of_a_job_that_runs_every_second_is_one_range()
    {
        var range = OccurrenceRange.Between(JobSchedule.Cron("* * * * * *"), Start, Start.AddDays(365))!;

        var backlog = Backlog.None.List(range).Remove(Start).Remove(range.Last);

        Assert.Equal((365 * 86_400L) - 2, Assert.Single(backlog.Listed.Ranges).Count);
    }

    [Fact]
    public void Random_changes_keep_exactly_the_remaining_occurrences()
    {
        JobSchedule[] schedules = [JobSchedule.Cron("0 2 * * *", TimeZones.Berlin), JobSchedule.Cron("0 */7 * * *")];
        for (ulong seed = 0; seed < 60; seed++)
        {
            var random = new SeededRandom(seed);
            var set = OccurrenceSet.Empty;
            SortedSet<DateTimeOffset> expected = [];
            for (var step = 0; step < 25; step++)
            {
                var from = Start.AddHours(random.Next(1000));
                var through = from.AddHours(random.Pick(0, 7, 30, 200));
                // Like an edited job, the set has each schedule in a separate period.
                var (schedule, shift) = random.NextBool(0.5) ? (schedules[0], 0) : (schedules[1], 1300);
                (from, through) = (from.AddHours(shift), through.AddHours(shift));
                if (random.NextBool(0.5))
                {
                    set = set.Without(from, through);
                    expected.RemoveWhere(time => time >= from && time <= through);
                }
                else if (OccurrenceRange.Between(schedule, from, through.AddTicks(1)) is { } range)
                {
                    set = set.Add(range with { Attempts = random.Next(2) });
                    expected.UnionWith(ListTimes(schedule, from.AddTicks(-1), through));
                }

                Assert.Equal(expected, set.Ranges.SelectMany(range => range.ListTimes()));
                Assert.Equal(expected.Count, set.Count);
            }
        }
    }

    [Fact]
    public void Too_many_separate_ranges_become_a_span_that_keeps_their_count()
    {
        var schedule = JobSchedule.Cron("0 0 * * *");
        var nights = Enumerable.Range(0, 200).Select(night => Start.AddDays(2 * night)).ToList();

        var backlog = nights.Aggregate(
            Backlog.None, (listed, night) => listed.List(OccurrenceRange.Between(schedule, night, night.AddTicks(1))!));

        Assert.Equal((200, OccurrenceSet.MaxRanges), (backlog.Listed.Count, backlog.Listed.Ranges.Count));
        Assert.True(backlog.Listed.Ranges[0] is { IsSpan: true, Count: 137 } span && span.First == Start);
        Assert.Equal(nights[137..], backlog.Listed.Ranges.SelectMany(range => range.ListTimes()));
    }

    private static IEnumerable<DateTimeOffset> ListTimes(
        JobSchedule schedule, DateTimeOffset after, DateTimeOffset through)
    {
        for (var time = schedule.NextAfter(after); time <= through; time = schedule.NextAfter(time.Value))
            yield return time.Value;
    }
}
