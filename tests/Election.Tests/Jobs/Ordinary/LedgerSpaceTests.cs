using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests what a full ledger drops first, and how it is reported.</summary>
[Suite(TestSuite.Slow)]
public sealed class LedgerSpaceTests
{
    [Fact]
    public void A_full_ledger_loses_the_details_of_unfinished_runs_instead_of_the_state_of_another_job() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var store = new InterceptedStore(cluster.Store);
            var replica = await cluster.StartAsync(
                election => job.Add(election.AddJob("export", JobSchedule.Manual, () => { })), store: store);
            await job.UntilAsync(5, 60);
            var ledger = new Dictionary<string, string>(await cluster.ReadLedgerAsync());
            var capacity = ledger.Values.Sum(value => value.Length);
            store.OnWriteEntry = (key, value) =>
            {
                if (!key.StartsWith(JobState.KeyPrefix, StringComparison.Ordinal))
                    return;

                var size = ledger.Where(entry => entry.Key != key).Sum(entry => entry.Value.Length) + value.Length;
                ledger[key] = size <= capacity ? value : throw new ArgumentException("The ledger is full.");
            };

            await replica.Node.RunJobAsync("export");
            await cluster.DelayAsync(5);

            var export = (await replica.StateAsync("export"))!;
            Assert.Equal((1, "done"), (export.Runs, export.LastRuns[0].Outcome));
            Assert.Equal(6, (await job.StateAsync()).UnfinishedRuns.Count);
            Assert.DoesNotContain("No route", ledger["jobs/bill/unfinished"], StringComparison.Ordinal);
        });

    [Fact]
    public void A_full_ledger_keeps_the_unfinished_runs_if_dropping_the_stack_frames_makes_room() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, _) => true };
            var store = new InterceptedStore(cluster.Store);
            var replica = await cluster.StartAsync(
                election => job.Add(election.AddJob("export", JobSchedule.Manual, () => { })), store: store);
            await job.UntilAsync(5, 60);
            var unfinished = await job.UnfinishedAsync();
            Assert.NotEmpty((await job.StateAsync()).View.ErrorSites);
            var isFull = true;
            store.OnWriteEntry = (key, value) =>
            {
                isFull &= (key, value) != ("jobs/bill/frames", "[]");
                if (isFull && key.StartsWith("jobs/export", StringComparison.Ordinal))
                    throw new ArgumentException("The ledger is full.");
            };

            await replica.Node.RunJobAsync("export");
            await cluster.DelayAsync(5);

            Assert.Equal(1, (await replica.StateAsync("export"))!.Runs);
            Assert.Empty((await job.StateAsync()).View.ErrorSites);
            Assert.Equal(unfinished, await job.UnfinishedAsync());
        });

    [Fact]
    public void A_full_ledger_merges_the_listed_ranges_of_an_idle_job_to_store_the_state_of_another() =>
        Deployment.Run(async cluster =>
        {
            var job = new Nights(cluster) { Retry = JobRetry.Never, Fails = (_, time) => time.Hour % 2 == 0 };
            var store = new InterceptedStore(cluster.Store);
            var replica = await cluster.StartAsync(
                election => job.Add(election.AddJob("export", JobSchedule.Manual, () => { })), store: store);
            await job.UntilAsync(7, 60);
            var isFull = true;
            store.OnWriteEntry = (key, value) =>
            {
                isFull &= key != "jobs/bill" || JobState.FromJson(value)!.Plan!.Backlog!.Listed.Ranges.Count > 1;
                if (isFull && key.StartsWith("jobs/export", StringComparison.Ordinal))
                    throw new ArgumentException("The ledger is full.");
            };

            await replica.Node.RunJobAsync("export");
            await cluster.DelayAsync(5);

            Assert.Equal(1, (await replica.StateAsync("export"))!.Runs);
            var span = Assert.Single(await replica.Node.GetUnfinishedRunsAsync(Nights.Name).ToListAsync());
            Assert.Equal(4, span.Count);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_leader_is_degraded_until_it_has_recorded_a_result_that_the_store_refused(bool isFull) =>
        Deployment.Run(async cluster =>
        {
            var runs = 0;
            var store = new InterceptedStore(cluster.Store)
            {
                OnWriteEntry = (key, _) =>
                {
                    if (key.StartsWith("jobs/mail", StringComparison.Ordinal))
                        throw isFull ? new ArgumentException("No room.") : new StoreUnavailableException("No room.");
                },
            };
            var replica = await cluster.StartAsync(
                election => election.AddJob("mail", JobSchedule.Once("v1"), () => runs++), store: store);
            await cluster.DelayAsync(40);

            Assert.Contains("The state of job 'mail' cannot be written", await Deployment.HealthOfAsync(replica));
            Assert.Single(replica.Log, line => line.EndsWith("could not be written", StringComparison.Ordinal));

            store.OnWriteEntry = null;
            await cluster.DelayAsync(20);

            Assert.Equal((1, LeaderJobStatus.Done), (runs, (await replica.StateAsync("mail"))!.Status));
            Assert.Equal("", await Deployment.HealthOfAsync(replica));
        });
}
