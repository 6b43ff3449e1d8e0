using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Jobs.Ordinary;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.Occurrences.Tenants;

namespace AspireElection.Tests.Jobs.Occurrences;

/// <summary>Tests which occurrences a tenant has when it joins or leaves.</summary>
public sealed class KeyTimesTests
{
    [Fact]
    public void Tenants_that_join_or_leave_in_an_outage_are_billed_for_exactly_their_nights() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, runsEveryOccurrence: true, "stays", "leaves");
            await job.UntilAsync(2.5);

            await job.OutageUntilAsync(9.5, () =>
            {
                job.Keys[1] = new("leaves", Ends: job[5]);
                job.Keys.Add(new("joins", Begins: job[6]));
                job.Keys.Add(new("visits", job[3.5], job[7.5]));
                job.Keys.Add(new("imported", Begins: job[-1000]));
                job.Keys.Add(new("booked", Begins: job[10.5]));
            });
            await job.UntilAsync(11.5);

            Assert.Equal(Nights(0, 11), job.BillsOf("stays"));
            Assert.Equal(Nights(0, 4), job.BillsOf("leaves"));
            Assert.Equal(Nights(6, 11), job.BillsOf("joins"));
            Assert.Equal(Nights(4, 7), job.BillsOf("visits"));
            Assert.Equal(Nights(3, 11), job.BillsOf("imported"));
            Assert.Equal([11], job.BillsOf("booked"));
            Assert.Equal(Nights(0, 2), await job.UnfinishedAsync());
            Assert.Equal("imported", Assert.Single(job.Reports).Key);
            Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
        });

    [Fact]
    public void A_tenant_that_ends_while_the_store_is_down_is_not_billed_by_the_old_plan() =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster, "a", "b", "c", "d") { RunsEveryOccurrence = true, Seconds = 0 };
            var store = new InterceptedStore(cluster.Store);
            await cluster.StartAsync(job.Add, store: store);
            await cluster.StartAsync(job.Add, store: store);
            await job.UntilAsync(0.9);

            store.Failure = new StoreUnavailableException("No route.");
            for (var index = 0; index < job.Keys.Count; index++)
                job.Keys[index] = job.Keys[index] with { Ends = job[0.95] };
            await job.UntilAsync(1.1);
            store.Failure = null;
            await job.UntilAsync(1.2);

            Assert.All(job.Bills, bill => Assert.Equal(0, bill.Night));
        });

    [Theory]
    [InlineData(false, new[] { 0.0, 4 })]
    [InlineData(true, new[] { 0.0, 1, 2, 3, 4 })]
    public void A_later_end_owes_only_the_nights_for_which_no_listing_had_the_earlier_one(
        bool isInOutage, double[] expected) => Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, runsEveryOccurrence: true, "tenant");
            job.Keys[0] = new("tenant", Ends: job[0.8]);
            await job.UntilAsync(isInOutage ? 0.7 : 3.5);

            await job.OutageUntilAsync(3.6, () => job.Keys[0] = new("tenant"));
            await job.UntilAsync(4.5);

            Assert.Equal(expected, job.BillsOf("tenant"));
            Assert.Equal(Nights(0, 4).Except(expected), await job.UnfinishedAsync());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plain_key_lists_the_nights_since_the_last_listing_without_it(bool runsEveryOccurrence) =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, runsEveryOccurrence, "old");
            await job.UntilAsync(2.5);

            await job.OutageUntilAsync(5.5, () => job.Keys.Add(new("new")));

            Assert.Empty(job.BillsOf("new"));
            Assert.Equal(Nights(3, 5), await job.UnfinishedAsync("new"));
        });

    [Fact]
    public void A_loss_of_a_tenants_record_does_not_repeat_its_first_nights() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, runsEveryOccurrence: true, "old");
        await job.OutageUntilAsync(3.5, () => job.Keys.Add(new("new", Begins: job[1])));
        await cluster.StopAsync(cluster.Replicas[0]);

        var store = new InterceptedStore(cluster.Store);
        store.Hides = key => key.StartsWith("jobs/bill", StringComparison.Ordinal);
        await cluster.StartAsync(job.Add, store: store);
        await job.UntilAsync(4.5);

        Assert.Equal(Nights(1, 4), job.BillsOf("new"));
    });

    [Fact]
    public void Commands_for_all_tenants_omit_and_name_those_that_did_not_exist() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, runsEveryOccurrence: false, "old", "ended");
        job.Keys[1] = new("ended", Ends: job[-0.5]);
        job.Keys.AddRange(new("plain"), new("imported", Begins: job[-9]), new("future", Begins: job[9]));
        await cluster.DelayAsync(60);
        job.Keys.Add(new("unplanned"));
        job.Bills.Clear();

        string[] omitted = ["ended", "future", "plain", "unplanned"];
        Assert.Equal(omitted, (await job.Node.RunAllPartitionsAsync(Name, job[0])).OmittedKeys);
        await cluster.DelayAsync(60);
        Assert.Equal(omitted, (await job.Node.RunAllPartitionsAsync(Name)).OmittedKeys);
        await cluster.DelayAsync(60);
        Assert.Equal(["imported", "imported", "old", "old"], job.Bills.Select(bill => bill.Key).Order());

        Assert.Equal(["future"], (await job.Node.RunAllPartitionsAsync(Name, job[-1])).OmittedKeys);
        await job.Node.RunOccurrenceAsync(Name, job[0], "plain");
        await Assert.ThrowsAsync<ArgumentException>(() => job.Node.RunOccurrenceAsync(Name, job[0], "future"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => job.Node.RunPartitionAsync(Name, "future"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_removed_key_keeps_its_unfinished_runs_until_they_are_dismissed(bool isInOutage) =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, runsEveryOccurrence: true, "stays", "healthy", "broken");
            await job.StartAsync();
            job.Fails = (key, _) => key == "broken";
            await job.UntilAsync(2.5);
            job.Reports.Clear();

            if (isInOutage)
                await job.OutageUntilAsync(2.6, () => job.Keys.RemoveRange(1, 2));
            else
                job.Keys.RemoveRange(1, 2);
            await job.UntilAsync(2.7);
            var starts = job.Starts.Count(start => start.Key != "stays");
            await cluster.RollAsync(job.Add);
            await job.UntilAsync(3.5);

            var left = await job.Node.GetUnfinishedRunsAsync(Name).ToListAsync();
            Assert.Equal([("broken", job[1]), ("broken", job[2])], left.Select(run => (run.Key, run.ScheduledTime)));
            Assert.All(left, run => Assert.True(run is { IsKeyRemoved: true, IsOwed: false }));
            Assert.Equal(2, Assert.Single(job.Reports, run => run.MissedCount > 0).MissedCount);
            Assert.True(await job.StateAsync() is { UnfinishedCount: 2, Partitions.Count: 1 });
            Assert.Equal("", await Deployment.HealthOfAsync(cluster.Replicas[0]));
            Assert.Equal(0, await job.Node.RetryUnfinishedRunsAsync(Name, RunFilter.All));

            Assert.True(await job.Node.DismissOccurrenceAsync(Name, job[1], "broken"));
            await cluster.DelayAsync(10);
            Assert.Equal(1, await job.Node.DismissUnfinishedRunsAsync(Name, RunFilter.All));
            await cluster.DelayAsync(30);
            Assert.Empty(await job.UnfinishedAsync());
            Assert.Empty((await job.Node.GetPartitionsAsync(Name)).RemovedKeys);
            Assert.Equal(starts, job.Starts.Count(start => start.Key != "stays"));
        });

    [Fact]
    public void A_removed_key_that_is_listed_again_can_be_retried() => Deployment.Run(async cluster =>
    {
        var job = new Tenants(cluster, "tenant") { Retry = JobRetry.Never };
        await job.StartAsync();
        await job.UntilAsync(0.5);
        job.Fails = (_, _) => true;
        await job.UntilAsync(1.5);
        job.Keys.Clear();
        await job.UntilAsync(1.6);
        job.Fails = (_, _) => false;

        job.Keys.Add(new("tenant"));
        await cluster.DelayAsync(30);
        Assert.Equal(1, await job.Node.RetryUnfinishedRunsAsync(Name, RunFilter.All));
        await job.UntilAsync(2.5);

        Assert.Equal(Nights(0, 2), job.BillsOf("tenant"));
    });

    [Fact]
    public void With_another_schedule_a_key_is_listed_only_between_its_times() => Deployment.Run(async cluster =>
    {
        List<DateTimeOffset> runs = [];
        var (begins, ends) = (cluster.Now.AddMinutes(2), cluster.Now.AddMinutes(4));
        await cluster.StartAsync(election => election.AddPartitionedJob(
            Name,
            JobSchedule.Every(TimeSpan.FromSeconds(20)),
            (_, _) => Task.FromResult<IEnumerable<PartitionKey>>([new("tenant", begins, ends)]),
            (_, _) =>
            {
                runs.Add(cluster.Now);
                return Task.CompletedTask;
            }));

        await cluster.DelayAsync(600);

        Assert.InRange(runs[0], begins, begins.AddSeconds(10));
        Assert.InRange(runs[^1], ends.AddSeconds(-20), ends.AddSeconds(10));
    });

    [Fact]
    public void A_leaver_is_not_billed_past_its_end_while_the_key_source_fails_after_an_outage() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, runsEveryOccurrence: true, "leaver");
            job.KeySourceFails = true;

            await job.OutageUntilAsync(5.5, () => job.Keys[0] = new("leaver", Ends: job[2.5]));
            job.KeySourceFails = false;
            await cluster.DelayAsync(60);

            Assert.Equal(Nights(0, 2), job.BillsOf("leaver"));
        });

    [Fact]
    public void A_beginning_that_is_moved_earlier_in_an_outage_is_billed() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, runsEveryOccurrence: true, "other");
        job.Keys.Add(new("tenant", Begins: job[20]));
        await job.UntilAsync(0.8);

        await job.OutageUntilAsync(5.5, () => job.Keys[1] = new("tenant", Begins: job[2.5]));

        Assert.Equal(Nights(3, 5), job.BillsOf("tenant"));
    });

    [Fact]
    public void A_first_key_that_gets_its_owner_late_owes_the_nights_since_the_listing() =>
        Deployment.Run(async cluster =>
        {
            var job = new Tenants(cluster, "a", "b") { RunsEveryOccurrence = true, MaxPerNode = 1 };
            await job.StartAsync();
            await job.UntilAsync(1.5);

            await job.StartAsync();
            await cluster.DelayAsync(60);

            Assert.All(job.Keys, key => Assert.Equal(Nights(0, 1), job.BillsOf(key.Key)));
        });

    [Fact]
    public void A_tenant_that_joins_while_the_job_is_disabled_owes_nothing_of_that_time() =>
        Deployment.Run(async cluster =>
        {
            var job = await StartAsync(cluster, runsEveryOccurrence: true, "other");
            await cluster.StopAsync(cluster.Replicas[0]);
            await job.StartAsync($"Jobs:{Name}:Enabled=false");
            job.Keys.Add(new("tenant", Begins: job[0.7]));
            await job.UntilAsync(2.5);

            await job.OutageUntilAsync(2.6);
            await job.UntilAsync(3.5);

            Assert.Equal([0, 3], job.BillsOf("other"));
            Assert.Equal([3], job.BillsOf("tenant"));
        });

    [Fact]
    public void A_key_that_a_faulty_listing_has_dropped_is_not_omitted_afterwards() => Deployment.Run(async cluster =>
    {
        var job = await StartAsync(cluster, runsEveryOccurrence: false, "north", "south");
        job.Keys.RemoveAt(1);
        await job.UntilAsync(1.2);
        job.Keys.Add(new("south"));
        await job.UntilAsync(1.3);

        Assert.Empty((await job.Node.RunAllPartitionsAsync(Name)).OmittedKeys);
        await cluster.DelayAsync(30);
        Assert.Empty((await job.Node.RunAllPartitionsAsync(Name, job[0])).OmittedKeys);
        await cluster.DelayAsync(30);

        Assert.Equal([0, 1, 0], job.BillsOf("north"));
        Assert.Equal([0, 1, 0], job.BillsOf("south"));
    });

    private static async Task<Tenants> StartAsync(Deployment cluster, bool runsEveryOccurrence, params string[] keys)
    {
        var job = new Tenants(cluster, keys) { RunsEveryOccurrence = runsEveryOccurrence };
        await job.StartAsync();
        await job.UntilAsync(0.5);
        return job;
    }
}
