using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using AspireElection.Jobs;
using AspireElection.Partitions;
using static AspireElection.Tests.Page.StoredPartitions;

namespace AspireElection.Tests.Page;

/// <summary>Tests how the page shows keys that have a time zone or a pause.</summary>
[Suite(TestSuite.Smoke)]
public sealed class ZonedPageTests : PageTestBase
{
    private const string InTokyo = "0 2 * * * Asia/Tokyo", InNewYork = "0 2 * * * America/New_York";

    private StoredPartitions Bill => field ??= new(Memory, Election, "bill");

    [Fact]
    public async Task The_map_and_the_list_show_each_zone_and_pause_as_text_and_a_paused_key_has_not_failed()
    {
        await PlanAsync(
            "ofo", new() { TimeZone = "Asia/Tokyo" }, new() { IsPaused = true }, new() { TimeZone = "<i>" });
        await Bill.RecordAsync("a", State(InTokyo, new() { Scheduled = Time("2100-03-03T02:00+09:00") }));
        var dashboard = await DashboardAsync(Memory);

        var page = await dashboard.PageAsync("3 partitions: 3 owned, 0 running, 1 paused", "<span>Asia/Tokyo</span>");

        Assert.Contains("b n1 ‖ paused", TextOf(page), StringComparison.Ordinal);
        Assert.DoesNotContain("<i>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("need attention", page, StringComparison.Ordinal);
        var list = $"/partitions.txt?election={Election}&service=bill";
        Assert.Equal(
            "Partition a: owned by n1, not running, time zone Asia/Tokyo\n" +
            "Partition b: owned by n1, paused by the key source\n" +
            "Partition c: owned by n1, not running, time zone <i>\n",
            await dashboard.Http.GetStringAsync(list));
        Assert.Contains(
            "Next run: 2100-03-03 02:00:00 Asia/Tokyo",
            await dashboard.Http.GetStringAsync($"{list}&key=a"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_runs_of_a_key_that_has_moved_keep_the_zone_in_which_they_were_due()
    {
        await PlanAsync("o", new KeyListing { TimeZone = "America/New_York" });
        var backlog = Backlog.None
            .List(new(Time("2020-03-02T17:00Z"), InTokyo, PastRun.Missed))
            .Owe(new(Time("2020-03-04T02:00+09:00"), InTokyo, PastRun.Missed));
        await Bill.RecordAsync(
            "a",
            State(InNewYork, new() { Backlog = backlog }),
            Run("2020-03-01T02:00+09:00", PastRun.Done),
            Run("2020-03-05T07:00Z", PastRun.Done));

        var text = await ReadJobPageAsync("0 2 * * * in each key");

        Assert.Contains("America/New_York: a", text, StringComparison.Ordinal);
        Assert.Matches("Owed runs 1 .*4 Mar 2020 02:00 Asia/Tokyo .*Unfinished runs 1 .*3 Mar 2020 02:00 Asia", text);
        Assert.Matches(@"Recent runs 2 .*5 Mar 2020 02:00 America/New_York .*1 Mar 2020 02:00 UTC\+09:00", text);
    }

    [Fact]
    public async Task A_row_has_the_date_of_each_zone_and_marks_the_keys_that_a_retry_would_not_run()
    {
        await PlanAsync(
            "oo", new() { TimeZone = "Pacific/Kiritimati", IsPaused = true }, new() { TimeZone = "Pacific/Honolulu" });
        var time = Time("2020-03-03T12:00Z");
        foreach (var (key, zone) in new[] { ("a", "Pacific/Kiritimati"), ("b", "Pacific/Honolulu") })
        {
            var schedule = $"0 2 * * * {zone}";
            var backlog = Backlog.None.List(new(time, schedule, PastRun.Missed));
            await Bill.RecordAsync(key, State(schedule, new() { Backlog = backlog, Ends = key == "b" ? time : null }));
        }

        var text = await ReadJobPageAsync("0 2 * * * in each key");

        Assert.Contains("Paused by the key source: a", text, StringComparison.Ordinal);
        Assert.Contains(
            "4 Mar 2020 02:00 Pacific/Kiritimati and 3 Mar 2020 02:00 Pacific/Honolulu 2 partitions: a (paused), " +
            "b (outside its times)",
            text,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_skipped_run_is_shown_as_given_up_with_its_reason()
    {
        await PlanAsync("o", new KeyListing());
        var skipped = Run("2020-03-03T02:00+09:00", PastRun.GivenUp) with { Error = "no usage" };
        await Bill.RecordAsync("a", State(InTokyo, new() { Backlog = Backlog.None }), skipped);

        Assert.Matches("skipped, so given up by the job 1 .*Reason: no usage", await ReadJobPageAsync(InTokyo));
    }

    private static DateTimeOffset Time(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static JobState State(string schedule, SavedPlan plan) =>
        new() { Job = "bill", Schedule = schedule, NextRun = plan.Scheduled, Plan = plan };

    private static PastRun Run(string time, string outcome) => new()
    {
        ScheduledTime = Time(time),
        Started = Time(time),
        Node = "n1",
        Term = 1,
        Outcome = outcome,
        Attempts = 1,
    };

    private static string TextOf(string page) =>
        Regex.Replace(WebUtility.HtmlDecode(Regex.Replace(page, "<[^>]*>", " ")), @"\s+", " ");

    /// <summary>Plans the keys a, b and so on, all owned by n1.</summary>
    private async Task PlanAsync(string states, params KeyListing[] listings)
    {
        await LeadAsync(Memory);
        var keys = listings.Select((_, index) => $"{(char)('a' + index)}").ToList();
        var plan = new PartitionPlan(1, 0, [.. keys], [.. keys.Select(_ => new Assignment(Node("n1")))])
        {
            Listings = keys.Zip(listings).ToDictionary(),
        };
        await Bill.PlanAsync(plan, isService: false);
        await Bill.ReportAsync("n1", states);
    }

    private async Task<string> ReadJobPageAsync(string schedule)
    {
        var dashboard = await DashboardAsync(Memory);
        await dashboard.PageAsync(schedule);
        return TextOf(await dashboard.Http.GetStringAsync($"/job?election={Election}&job=bill"));
    }
}
