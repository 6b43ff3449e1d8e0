using System.Globalization;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;
using static AspireElection.Jobs.OperatorCommand;
using static AspireElection.Tests.Jobs.Zones.WorldwideTenants;

namespace AspireElection.Tests.Jobs.Zones;

/// <summary>Tests the commands for keys whose occurrences are in different time zones.</summary>
public sealed class ZonedCommandTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Run_now_repeats_the_latest_occurrence_of_each_key_and_omits_one_that_has_had_none(bool isObserver) =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster);
            // Both began after Tokyo's latest occurrence but one, and only the first has been due since.
            job.Set(new("osaka", Utc(0, 20)) { TimeZone = TimeZones.Tokyo });
            job.Set(new("boston", Utc(0, 20)) { TimeZone = TimeZones.NewYork });
            await job.StartAsync();
            if (isObserver)
                await cluster.StartAsync(_ => { }, "Observer=true");
            await job.UntilAsync(0.2);
            await job.TakeBillsAsync();

            var selection = await job.Node.RunAllPartitionsAsync(Name);

            Assert.Equal(["boston"], selection.OmittedKeys);
            Assert.Equal(
                [
                    "osaka 1 Jan 09:05 +09:00", "tokyo 1 Jan 09:05 +09:00", "utc 31 Dec 09:05 +00:00",
                    "york 31 Dec 09:05 -05:00",
                ],
                await job.TakeBillsAsync());
            await job.Node.RunPartitionAsync(Name, "osaka");
            Assert.Equal(["osaka 1 Jan 09:05 +09:00"], await job.TakeBillsAsync());
            await Assert.ThrowsAsync<InvalidOperationException>(() => job.Node.RunPartitionAsync(Name, "boston"));
        });

    [Fact]
    public void Run_now_repairs_the_own_occurrence_of_each_failed_key() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster) { Fails = key => key != "utc" };
        await job.StartAsync();
        await job.UntilAsync(14.2);
        await job.TakeBillsAsync();
        job.Fails = _ => false;

        await job.ExecuteAsync(new(Run, Name, "'ann'"));

        Assert.Equal(["tokyo 1 Jan 09:05 +09:00", "york 1 Jan 09:05 -05:00"], await job.TakeBillsAsync());
        Assert.Equal(
            "Requested 2 runs of bill for 1 Jan 09:05 in each key's time zone (keys tokyo, york).",
            await job.DescribeLastCommandAsync());
    });

    [Fact]
    public void A_backfill_at_a_time_runs_only_the_keys_that_were_due_then() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster);
        await job.StartAsync();

        await job.ExecuteAsync(new(RunOccurrence, Name, "'ann'") { ScheduledTime = Utc(-5, 14) });

        Assert.Equal(["york 26 Dec 09:05 -05:00"], await job.TakeBillsAsync());
        Assert.Equal(
            "Requested 1 run of bill for 26 Dec 09:05 America/New_York (key york). Omitted, because they were not " +
            "due then in their time zones: tokyo, utc.",
            await job.DescribeLastCommandAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => job.Node.RunOccurrenceAsync(Name, Utc(-5, 14), "tokyo"));
        await Assert.ThrowsAsync<ArgumentException>(() => job.Node.RunOccurrenceAsync(Name, Utc(-5, 15)));
    });

    [Fact]
    public void A_backfill_of_a_date_runs_each_key_for_its_own_past_occurrence() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster);
        await job.StartAsync();
        await job.UntilAsync(0.2);
        await job.TakeBillsAsync();

        await job.BackfillAsync(Date(-5));
        Assert.Equal(
            ["tokyo 26 Dec 09:05 +09:00", "utc 26 Dec 09:05 +00:00", "york 26 Dec 09:05 -05:00"],
            await job.TakeBillsAsync());

        var today = await job.BackfillAsync(Date(1));
        Assert.Equal(["tokyo 1 Jan 09:05 +09:00"], await job.TakeBillsAsync());
        Assert.Equal("utc, york", $"{today.Runs.NotDueKeys}");
        Assert.IsType<ArgumentException>((await job.BackfillAsync(Date(2))).Refusal);
    });

    [Theory]
    [InlineData("5 9,21 * * *", 6)]
    [InlineData("* * * * * *", 0)]
    public void A_backfill_of_a_date_runs_all_its_occurrences_unless_they_exceed_the_queue(string cron, int runs) =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Schedule = JobSchedule.Cron(cron) };
            await job.StartAsync();

            var result = await job.BackfillAsync(Date(-5));

            var bills = await job.TakeBillsAsync();
            Assert.Equal(runs, bills.Count(bill => bill.Contains(" 26 Dec ", StringComparison.Ordinal)));
            Assert.Equal(runs == 0, result.Refusal is InvalidOperationException);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_key_that_has_moved_repeats_a_date_with_the_occurrence_that_was_due(bool hasFailed) =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Fails = key => hasFailed && key == "tokyo" };
            await job.StartAsync();
            await job.UntilAsync(0.2);
            await job.ChangeAsync("tokyo", key => key with { TimeZone = TimeZones.NewYork });
            await job.TakeBillsAsync();
            Assert.Equal(hasFailed ? ["tokyo 1 Jan 09:05 +09:00"] : [], await job.UnfinishedAsync());
            job.Fails = _ => false;

            await job.BackfillAsync(Date(1), "tokyo");
            Assert.Equal(["tokyo 1 Jan 09:05 +09:00"], await job.TakeBillsAsync());
            Assert.Empty(await job.UnfinishedAsync());

            await job.Node.RunPartitionAsync(Name, "tokyo");
            Assert.Equal(["tokyo 1 Jan 09:05 +09:00"], await job.TakeBillsAsync());
        });

    [Theory]
    [InlineData(RetryRange)]
    [InlineData(DismissRange)]
    public void A_range_of_dates_covers_those_dates_in_each_zone_and_no_other(string verb) =>
        Deployment.Run(async cluster =>
        {
            // These two are due at the same time, on different dates.
            var job = new WorldwideTenants(cluster) { Fails = key => key is "tokyo" or "york" };
            job.Set(new("tokyo") { TimeZone = "Pacific/Kiritimati" });
            job.Set(new("york") { TimeZone = "Pacific/Honolulu" });
            await job.StartAsync();
            foreach (var day in (int[])[-6, -5, -4])
                await job.BackfillAsync(Date(day));
            await job.TakeBillsAsync();
            job.Fails = _ => false;
            var filter = new RunFilter { FromDate = Date(-5), ThroughDate = Date(-5) };
            string[] selected = ["tokyo 26 Dec 09:05 +14:00", "york 26 Dec 09:05 -10:00"];
            Assert.Equal(selected, await job.UnfinishedAsync(filter));

            await job.ExecuteAsync(new(verb, Name, "'ann'") { Filter = filter });

            Assert.Equal(verb == RetryRange ? selected : [], await job.TakeBillsAsync());
            Assert.Equal(
                [
                    "tokyo 25 Dec 09:05 +14:00", "tokyo 27 Dec 09:05 +14:00", "york 25 Dec 09:05 -10:00",
                    "york 27 Dec 09:05 -10:00",
                ],
                await job.UnfinishedAsync());
        });

    [Fact]
    public void A_range_of_dates_uses_the_zone_in_which_each_occurrence_of_a_moved_key_was_due() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Fails = key => key == "tokyo" };
            await job.StartAsync();
            await job.BackfillAsync(Date(-6), "tokyo");
            await job.BackfillAsync(Date(-5), "tokyo");
            await job.ChangeAsync("tokyo", key => key with { TimeZone = TimeZones.NewYork });
            await job.BackfillAsync(Date(-4), "tokyo");
            await job.BackfillAsync(Date(-3), "tokyo");
            await job.TakeBillsAsync();

            var filter = new RunFilter { FromDate = Date(-5), ThroughDate = Date(-4) };
            Assert.Equal(2, await job.Node.DismissUnfinishedRunsAsync(Name, filter));

            Assert.Equal(["tokyo 25 Dec 09:05 +09:00", "tokyo 28 Dec 09:05 -05:00"], await job.UnfinishedAsync());
        });

    [Fact]
    public void The_result_of_a_range_of_times_shows_that_it_covers_different_dates() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster) { Fails = _ => true };
        await job.StartAsync();
        await job.BackfillAsync(Date(-5));
        await job.BackfillAsync(Date(-4));
        await job.TakeBillsAsync();

        var filter = new RunFilter { From = Utc(-5, 12), Through = Utc(-4, 1) };
        await job.ExecuteAsync(new(DismissRange, Name, "'ann'") { Filter = filter });

        Assert.Equal(
            "Dismissed 2 runs of bill from 26 Dec 09:05 through 27 Dec 09:05 in each key's time zone " +
            "(keys tokyo, york).",
            await job.DescribeLastCommandAsync());
    });

    [Fact]
    public void A_key_with_an_unknown_zone_is_reported_and_is_omitted_or_refused() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster);
        job.Set(new("tokyo") { TimeZone = "Asia/Tokio" });
        await job.StartAsync();

        Assert.Contains("Asia/Tokio", (await job.Node.GetJobsAsync()).Single().LastError, StringComparison.Ordinal);
        Assert.Equal(["tokyo"], (await job.Node.RunAllPartitionsAsync(Name)).OmittedKeys);
        await job.Node.WaitForJobAsync(Name);
        Assert.Equal("tokyo", $"{(await job.BackfillAsync(Date(-5))).Runs.UnknownZoneKeys}");
        var refusal =
            await Assert.ThrowsAsync<InvalidOperationException>(() => job.Node.RunPartitionAsync(Name, "tokyo"));
        Assert.Contains("'Asia/Tokio' is unknown", refusal.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_key_with_an_unknown_zone_is_tried_on_another_node_and_keeps_its_night() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster);
            await job.StartAsync();
            await job.StartAsync();
            await cluster.DelayAsync(60);
            var moves = (await job.Node.GetPartitionsAsync(Name)).Moves.Sum(move => move.Count);

            await job.ChangeAsync("tokyo", key => key with { TimeZone = "Asia/Tokio" });
            await job.UntilAsync(0.5);
            Assert.True((await job.Node.GetPartitionsAsync(Name)).Moves.Sum(move => move.Count) > moves);
            Assert.Empty(await job.TakeBillsAsync());

            await job.ChangeAsync("tokyo", key => key with { TimeZone = TimeZones.Tokyo });
            Assert.Equal(["tokyo 1 Jan 09:05 +09:00"], await job.TakeBillsAsync());
        });

    [Fact]
    public void A_job_without_a_cron_schedule_runs_a_key_whatever_its_zone() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster) { Schedule = JobSchedule.Manual };
        job.Set(new("tokyo") { TimeZone = "Asia/Tokio" });
        await job.StartAsync();

        Assert.Empty((await job.Node.RunAllPartitionsAsync(Name)).OmittedKeys);
        Assert.Equal(3, (await job.TakeBillsAsync()).Length);
    });

    [Fact]
    public void An_occurrence_outside_the_times_of_its_key_can_be_dismissed_but_not_retried() =>
        Deployment.Run(async cluster =>
        {
            var job = new WorldwideTenants(cluster) { Fails = _ => true };
            await job.StartAsync();
            await job.BackfillAsync(Date(-6), "utc");
            await job.BackfillAsync(Date(-5), "utc");
            await job.ChangeAsync("utc", key => key with { Begins = Utc(-5, 0) });
            job.Fails = _ => false;

            var listed = await job.Node.GetUnfinishedRunsAsync(Name).ToListAsync();
            Assert.Equal([true, false], listed.Select(run => run.IsOutsideKeyTimes));
            Assert.False(await job.Node.RetryJobAsync(Name, Utc(-6, 9)));
            var retry = await job.ExecuteAsync(new(RetryRange, Name, "'ann'"));
            Assert.Equal((1, 1), (retry.Runs.Count, retry.Runs.IneligibleCount));
            Assert.Equal(["utc 26 Dec 09:05 +00:00"], await job.TakeBillsAsync());

            Assert.True(await job.Node.DismissOccurrenceAsync(Name, Utc(-6, 9)));
            Assert.Empty(await job.UnfinishedAsync());
        });

    [Fact]
    public void The_summary_has_the_schedule_of_the_job_and_the_earliest_next_run() => Deployment.Run(async cluster =>
    {
        var job = new WorldwideTenants(cluster);
        var worker = await job.StartAsync();
        var observer = await cluster.StartAsync(_ => { }, "Observer=true");
        await job.UntilAsync(0.2);

        var own = (await worker.Node.GetJobsAsync()).Single();
        var foreign = (await observer.Node.GetJobsAsync()).Single();

        Assert.Equal(("5 9 * * * UTC", Utc(1, 9)), (own.Schedule, own.NextRun));
        Assert.Equal(("5 9 * * * in each key's time zone", Utc(1, 9)), (foreign.Schedule, foreign.NextRun));
    });

    [Theory]
    [InlineData("America/Havana", "2026-03-08", "2026-03-08T01:00:00-04:00", 23)]
    [InlineData("America/Havana", "2026-11-01", "2026-11-01T00:00:00-04:00", 25)]
    [InlineData("Pacific/Kiritimati", "2026-03-03", "2026-03-03T00:00:00+14:00", 24)]
    [InlineData("Pacific/Pago_Pago", "2026-03-03", "2026-03-03T00:00:00-11:00", 24)]
    public void A_date_covers_its_whole_day_even_if_midnight_is_skipped_or_repeated(
        string zone, string date, string start, int hours)
    {
        var day = DateOnly.Parse(date, CultureInfo.InvariantCulture);
        var from = DateTimeOffset.Parse(start, CultureInfo.InvariantCulture);

        var times = TimeRange.OfDates(day, day, TimeZoneInfo.FindSystemTimeZoneById(zone));

        Assert.Equal(new(from, from.AddHours(hours).AddTicks(-1)), times);
    }
}
