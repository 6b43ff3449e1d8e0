using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests a process that has awaited a job, and then starts its host late or never.</summary>
public sealed class OverdueStartTests
{
    private const string Yielded = "resigns so that another node can lead, because its host has not started";

    private static readonly JobSchedule Frequently = JobSchedule.Every(TimeSpan.FromSeconds(2));
    private static readonly JobSchedule Hourly = JobSchedule.Every(TimeSpan.FromHours(1));

    [Fact]
    public void A_started_replica_succeeds_the_leader_ahead_of_a_stuck_one() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, Frequently);
        var leader = await cluster.StartAsync(WithMigrations(job));
        await cluster.Build(WithMigrations(job)).WaitForAsync();
        var started = await cluster.StartAsync(WithMigrations(job));
        await cluster.DelayAsync(11);

        await cluster.StopAsync(leader);
        await cluster.DelayAsync(1);

        Assert.True(started.Node.IsLeader);
        await job.UntilStartsAsync(job.Starts.Count + 3);
    });

    [Fact]
    public void A_stuck_leader_is_preempted_by_a_started_replica_and_logs_why_once() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, Frequently);
        var stuck = cluster.Build(WithMigrations(job));
        await stuck.WaitForAsync();
        await UntilLeadsAsync(stuck);

        var started = await cluster.StartAsync(WithMigrations(job));
        await UntilLeadsAsync(started);
        await cluster.DelayAsync(120);

        Assert.True(started.Node.IsLeader);
        Assert.NotEmpty(job.Starts);
        Assert.Single(stuck.Log, line => line.Contains(Yielded, StringComparison.Ordinal));
    });

    [Fact]
    public void A_late_replica_that_is_alone_keeps_its_term_and_regains_its_priority_when_it_starts() =>
        Deployment.Run(async cluster =>
        {
            var job = new Billing(cluster, Frequently);
            var late = cluster.Build(WithMigrations(job));
            await late.WaitForAsync();
            await UntilLeadsAsync(late);
            var term = late.Node.Leadership!;
            await cluster.DelayAsync(60);

            await late.StartAsync();
            await cluster.StartAsync(WithMigrations(job));
            await cluster.DelayAsync(60);

            Assert.True(term.IsTrusted);
            Assert.NotEmpty(job.Starts);
        });

    [Fact]
    public void A_slow_starter_that_has_requested_a_handover_keeps_the_leadership() => Deployment.Run(async cluster =>
    {
        await cluster.StartAsync(election => election.AddJob("other", Hourly, () => { }));
        var job = new Billing(cluster, Frequently);
        var slow = cluster.Build(job.Add);
        await slow.WaitForAsync("bill");
        var term = slow.Node.Leadership!;

        await cluster.DelayAsync(120);
        await slow.StartAsync();

        Assert.True(term.IsTrusted);
        await job.UntilStartsAsync(job.Starts.Count + 3);
    });

    [Fact]
    public void A_slow_starter_whose_job_outlasts_its_wait_leads_until_the_job_has_ended() =>
        Deployment.Run(async cluster =>
        {
            var slow = cluster.Build(AddImport);
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5), Poll.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => slow.Node.WaitForJobAsync("import", limit.Token));
            var term = slow.Node.Leadership!;
            var started = await cluster.StartAsync(AddImport);

            await cluster.DelayAsync(110);
            Assert.True(term.IsTrusted);

            await UntilLeadsAsync(started);
            Assert.Equal(["done"], (await started.StateAsync("import"))!.LastRuns.Select(run => run.Outcome));

            void AddImport(ElectionBuilder election) =>
                election.AddLeaderJob("import", Hourly, (_, token) => cluster.DelayAsync(120, token));
        });

    [Fact]
    public void A_replica_is_not_preempted_while_it_awaits_a_second_job() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Manual);
        var waiting = cluster.Build(WithMigrations(job));
        await waiting.WaitForAsync();
        await UntilLeadsAsync(waiting);
        var term = waiting.Node.Leadership!;
        await cluster.StartAsync(WithMigrations(job));

        _ = waiting.Node.WaitForJobAsync("bill");
        await cluster.DelayAsync(120);

        Assert.True(term.IsTrusted);
    });

    [Fact]
    public void A_late_replica_regains_its_priority_when_it_awaits_a_second_job() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, JobSchedule.Manual);
        var late = cluster.Build(WithMigrations(job));
        await late.WaitForAsync();
        await UntilLeadsAsync(late);
        var term = late.Node.Leadership!;
        await cluster.DelayAsync(60);

        _ = late.Node.WaitForJobAsync("bill");
        await cluster.StartAsync(WithMigrations(job));
        await cluster.DelayAsync(120);

        Assert.True(term.IsTrusted);
    });

    [Fact]
    public void A_start_is_overdue_only_a_lease_duration_after_the_last_wait() => Deployment.Run(async cluster =>
    {
        var job = new Billing(cluster, Frequently);
        var slow = cluster.Build(WithMigrations(job));
        await slow.WaitForAsync();
        await UntilLeadsAsync(slow);
        var term = slow.Node.Leadership!;
        var started = await cluster.StartAsync(WithMigrations(job));

        for (var wait = 0; wait < 10; wait++)
        {
            await slow.WaitForAsync();
            await cluster.DelayAsync(8);
        }

        Assert.True(term.IsTrusted);
        await UntilLeadsAsync(started);
    });

    /// <summary>A loop that never yields would stop simulated time, so the bound is in real time.</summary>
    [Fact]
    public Task A_slow_starter_stops_without_spinning_while_its_job_ignores_the_cancellation() =>
        Task.Run(() => Deployment.Run(async cluster =>
        {
            var slow = cluster.Build(election =>
                election.AddLeaderJob("import", Hourly, (_, _) => cluster.DelayAsync(120, CancellationToken.None)));
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5), Poll.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => slow.Node.WaitForJobAsync("import", limit.Token));

            var stopped = slow.Node.StopAsync();
            await cluster.DelayAsync(31);

            Assert.True(stopped.IsCompletedSuccessfully);
        })).WaitAsync(TimeSpan.FromMinutes(2));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_host_that_starts_within_a_lease_duration_advertises_only_its_own_priority(bool isFirst) =>
        Deployment.Run(async cluster =>
        {
            var job = new Billing(cluster, Frequently);
            if (!isFirst)
                await cluster.StartAsync(WithMigrations(job));

            var replica = cluster.Build(WithMigrations(job));
            await replica.WaitForAsync();
            HashSet<int> advertised = [];

            await RecordPrioritiesAsync(seconds: 9.5);
            await replica.StartAsync();
            await RecordPrioritiesAsync(seconds: 60);

            Assert.Equal([0], advertised);

            async Task RecordPrioritiesAsync(double seconds)
            {
                var end = cluster.Now.AddSeconds(seconds);
                while (cluster.Now < end)
                {
                    var members = await cluster.Store.ListAsync(replica.Node.Election, CancellationToken.None);
                    advertised.UnionWith(members.Select(member => member.Priority));
                    await cluster.DelayAsync(0.1);
                }
            }
        });

    private static Action<ElectionBuilder> WithMigrations(Billing job) =>
        election => job.Add(election.AddStep(() => { }));

    private static Task UntilLeadsAsync(Replica replica) => Poll.UntilAsync(
        () => replica.Node.IsLeader, $"{replica.Node.Id.NodeId} leads", within: TimeSpan.FromSeconds(45));
}
