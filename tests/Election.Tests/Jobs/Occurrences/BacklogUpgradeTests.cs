using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests what a leader finds after one of <c>f21f3b22</c>, which lists only 20 occurrences.</summary>
public sealed class BacklogUpgradeTests
{
    private static readonly JobSchedule Nightly = JobSchedule.Cron("0 2 * * *");
    private static readonly DateTimeOffset FirstNight = new(2026, 3, 1, 2, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_stored_list_becomes_ranges()
    {
        var backlog = Convert(copy: null, list: [1, 2, 3, 7]);

        Assert.Equal([1, 2, 3, 7], NightsOf(backlog.Listed));
        Assert.Equal(2, backlog.Listed.Ranges.Count);
    }

    [Fact]
    public void What_it_has_resolved_stays_resolved_and_what_it_has_not_seen_stays_listed()
    {
        var backlog = Convert(Backlog.None.List(Range(1, 50)), list: Nights(31, 50).Except([31, 40]));

        Assert.Equal(Nights(1, 50).Except([31, 40]), NightsOf(backlog.Listed));
    }

    [Fact]
    public void What_it_has_displaced_stays_listed()
    {
        var backlog = Convert(Backlog.None.List(Range(1, 50)), list: Nights(36, 55));

        Assert.Equal(Nights(1, 55), NightsOf(backlog.Listed));
    }

    [Fact]
    public void A_dismissal_that_has_made_room_for_a_later_miss_stays()
    {
        var backlog = Convert(Backlog.None.List(Range(1, 50)), list: Nights(31, 52).Except([40, 41]));

        Assert.Equal(Nights(1, 52).Except([40, 41]), NightsOf(backlog.Listed));
    }

    [Fact]
    public void What_it_has_passed_over_is_listed_and_what_was_owed_stays_owed()
    {
        var owing = (Backlog.None with { OwedSince = FirstNight }).Owe(Range(1, 5));
        var misses = Missed(40) with { MissedCount = 35 };

        var backlog = Convert(owing, list: Nights(21, 40), misses);

        Assert.Equal(Nights(1, 5), NightsOf(backlog.Owed));
        Assert.Equal(Nights(6, 40), NightsOf(backlog.Listed));
    }

    private static Backlog Convert(Backlog? copy, IEnumerable<int> list, params PastRun[] runs)
    {
        var state = new JobState { Job = "bill", Schedule = Nightly.ToString(), Status = LeaderJobStatus.Waiting };
        return BacklogUpgrade.Convert(new JobRecord(state, runs, [])
        {
            Unfinished = new(Term: 2, [.. list.Select(Missed)]),
            Copy = copy is null ? null : new(Term: 1, copy, copy.ListLatest(UnfinishedRun.Kept).Count),
        });
    }

    private static PastRun Missed(int night) => new()
    {
        ScheduledTime = FirstNight.AddDays(night),
        Started = FirstNight.AddDays(night),
        Outcome = PastRun.Missed,
        Node = "earlier",
        Term = 2,
    };

    private static OccurrenceRange Range(int first, int last) =>
        OccurrenceRange.Between(Nightly, FirstNight.AddDays(first), FirstNight.AddDays(last + 1))!;

    private static IEnumerable<int> Nights(int first, int last) => Enumerable.Range(first, last - first + 1);

    private static IEnumerable<int> NightsOf(OccurrenceSet set) =>
        set.Ranges.SelectMany(range => range.ListTimes()).Select(time => (time - FirstNight).Days);
}
