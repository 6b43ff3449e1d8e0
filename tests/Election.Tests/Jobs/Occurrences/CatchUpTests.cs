using AspireElection.Jobs;
using AspireElection.Tests.Jobs.Ordinary;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests a long catch-up in which some occurrences fail or are skipped.</summary>
public sealed class CatchUpTests
{
    private const int MinutesPerDay = 24 * 60;

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 4)]
    [InlineData(0.5, 1)]
    public void A_days_catch_up_with_transient_failures_needs_no_operator(double seconds, int failures) =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, seconds);
            job.Fails = (_, night) =>
                MinuteOf(night) % 10 == 0 && job.Starts.Count(start => start.Night == night) <= failures;

            await job.OutageUntilAsync(24);
            await job.UntilAsync(24.51);

            Assert.Equal(Enumerable.Range(0, MinutesPerDay + 31), job.BillsOf().Select(MinuteOf).Order());
            Assert.Empty(await job.UnfinishedAsync());
        });

    [Fact]
    public void Occurrences_that_fail_for_good_hold_back_no_other_and_are_reported_past_the_limit() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, seconds: 0);
            job.Fails = (_, night) => MinuteOf(night) is < 140 and var minute && minute % 2 == 1;

            await job.OutageUntilAsync(3);
            await job.UntilAsync(3.11);

            var listed = await job.Node.GetUnfinishedRunsAsync(Tenants.Name).CountAsync(run => !run.IsOwed);
            Assert.Equal(187 - 70, job.Bills.Count);
            // The occurrences without an attempt needed a range too.
            Assert.Equal(70 - (OccurrenceSet.MaxRanges - 1), listed);
            Assert.Equal(listed, job.Reports.Sum(report => report.MissedCount));
            Assert.Contains(cluster.Replicas[0].Log, line => line.Contains("64 separate", StringComparison.Ordinal));
        });

    [Fact]
    public void A_skipped_run_is_in_the_history_with_its_reason() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster) { RunsEveryOccurrence = true, Skips = night => night is 1 or 3 };
        await job.StartAsync();
        await job.UntilAsync(0.5);

        await job.OutageUntilAsync(3.5);

        var runs = (await job.StateAsync()).LastRuns;
        Assert.Equal(["done", "given-up", "done", "given-up"], runs.Select(run => run.Outcome));
        Assert.Equal((job[1], "The shop is closed."), (runs[1].ScheduledTime!.Value, runs[1].Error));
        Assert.Empty(await job.UnfinishedAsync());
    });

    private static int MinuteOf(double night) => (int)Math.Round(night * 60);

    private static async Task<Tenants> StartAsync(Deployment cluster, double seconds)
    {
        var job = new Tenants(cluster) { RunsEveryOccurrence = true, Expression = "* * * * *", Seconds = seconds };
        await job.UntilAsync(-0.01);
        await job.StartAsync();
        return job;
    }
}
