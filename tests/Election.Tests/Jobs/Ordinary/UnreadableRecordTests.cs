using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Tests jobs whose stored state an operator's edit has made unreadable.</summary>
public sealed class UnreadableRecordTests
{
    private const string Damaged = "{\"job\":\"bill\",\"nextRun\":\"yesterday\"}";
    private const string Report = "its stored state cannot be read";

    [Theory]
    [InlineData("cron")]
    [InlineData("interval")]
    [InlineData("once")]
    public void The_record_stays_and_every_node_reports_the_job_until_a_run_is_requested(string kind) =>
        Deployment.Run(async cluster =>
        {
            var (runs, otherRuns) = (0, 0);
            var schedule = kind switch
            {
                "cron" => JobSchedule.Cron("* * * * *"),
                "interval" => JobSchedule.Every(TimeSpan.FromMinutes(1)),
                _ => JobSchedule.Once("v1"),
            };
            var editor = await cluster.StartAsync(_ => { });
            await cluster.Store.WriteAsync(editor.Node.Leadership!.Term, "jobs/bill", Damaged, default);
            await cluster.RollAsync(Add);
            await cluster.StartAsync(Add);
            await cluster.DelayAsync(200);

            Assert.Equal((0, 1, Damaged), (runs, otherRuns, (await cluster.ReadLedgerAsync())["jobs/bill"]));
            Assert.Equal(LeaderJobStatus.Failed, (await cluster.Replicas[1].StateAsync("bill"))!.Status);
            Assert.Single(cluster.Replicas[0].Log, line => line.Contains($"job 'bill' does not run: {Report}"));
            foreach (var replica in cluster.Replicas)
                Assert.Contains(Report, await Deployment.HealthOfAsync(replica));

            await cluster.Replicas[1].Node.RunJobAsync("bill");
            await cluster.Replicas[1].WaitForAsync("bill");
            await cluster.DelayAsync(70);

            Assert.Equal(kind == "once", runs == 1);
            foreach (var replica in cluster.Replicas)
                Assert.Equal("", await Deployment.HealthOfAsync(replica));

            void Add(ElectionBuilder election) => election
                .AddJob("bill", schedule, () => runs++)
                .AddJob("report", JobSchedule.Every(TimeSpan.FromDays(1)), () => otherRuns++);
        });

    [Fact]
    public void Only_the_tenant_whose_record_is_unreadable_waits_for_a_request() => Deployment.Run(async cluster =>
    {
        List<string> runs = [];
        Term? term = null;
        await cluster.StartAsync(Add);
        await cluster.DelayAsync(30);
        await cluster.Store.WriteAsync(term!, "jobs/bill", Damaged, default);
        await cluster.RollAsync(Add);
        var replica = await cluster.StartAsync(Add);
        runs.Clear();
        await cluster.DelayAsync(600);

        Assert.Equal(["b"], runs);
        Assert.Equal(Damaged, (await cluster.Store.ReadAsync(term!.Election, "jobs/bill", default))["jobs/bill"]);
        var health = await Task.WhenAll(cluster.Replicas.Select(Deployment.HealthOfAsync));
        Assert.Single(health, text => text.Contains($"for 'a' is: {Report}"));

        await replica.Node.RunPartitionAsync("bill", "a");
        await cluster.DelayAsync(30);
        Assert.Equal(["b", "a"], runs);

        void Add(ElectionBuilder election) => election.AddPartitionedJob(
            "bill",
            JobSchedule.Every(TimeSpan.FromMinutes(10)),
            (_, _) => Task.FromResult<IEnumerable<string>>(["a", "b"]),
            (context, _) =>
            {
                runs.Add(context.Partition!.Key);
                term = context.Partition.Key == "a" ? context.Term : term;
                return Task.CompletedTask;
            });
    });
}
