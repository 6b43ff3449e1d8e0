using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Partitions;

public sealed class PartitionedJobTests
{
    private readonly Cluster _cluster = new();
    private readonly Journal _runs = new();
    private string[] _tenants = ["acme", "globex"];

    [Fact]
    public void A_run_is_not_repeated_by_the_next_owner_before_it_is_due() => _cluster.Run(async () =>
    {
        var first = await StartAsync("a", JobSchedule.Every(TimeSpan.FromDays(1)));
        await _runs.UntilAsync("acme");
        await _runs.UntilAsync("globex");
        await first.Host.StopAsync();

        _tenants = [.. _tenants, "initech"];
        var second = await StartAsync("b", JobSchedule.Every(TimeSpan.FromDays(1)));
        await _runs.UntilAsync("initech");
        await UntilPlannedAsync(second, _tenants);
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
        await second.Host.StopAsync();

        Assert.Equal(_tenants, _runs.Lines.Order());
    });

    [Fact]
    public void A_run_request_runs_each_partition_once_but_not_a_key_that_is_added_later() => _cluster.Run(async () =>
    {
        var replica = await StartAsync("a", JobSchedule.Manual);
        await UntilPlannedAsync(replica, _tenants);

        await replica.Node.RunJobAsync("invoices");
        await _runs.UntilAsync("acme");
        await _runs.UntilAsync("globex");
        _tenants = [.. _tenants, "initech"];
        await UntilPlannedAsync(replica, _tenants);
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
        await replica.Host.StopAsync();

        Assert.Equal(["acme", "globex"], _runs.Lines.Order());
    });

    [Fact]
    public void A_run_request_from_before_the_first_plan_is_served() => _cluster.Run(async () =>
    {
        var replica = Create("a", JobSchedule.Manual);
        await replica.Node.RunJobAsync("invoices");

        await replica.StartAsync();

        await _runs.UntilAsync("acme");
        await _runs.UntilAsync("globex");
    });

    [Fact]
    public void A_paused_job_is_not_run_for_any_partition_until_it_is_resumed() => _cluster.Run(async () =>
    {
        var replica = Create("a", JobSchedule.Every(TimeSpan.FromSeconds(5)));
        await replica.Node.PauseJobAsync("invoices");
        await replica.StartAsync();
        await UntilPlannedAsync(replica, _tenants);
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Empty(_runs.Lines);

        await replica.Node.ResumeJobAsync("invoices");

        await _runs.UntilAsync("acme", times: 2);
        await _runs.UntilAsync("globex", times: 2);
    });

    [Fact]
    public void A_job_class_gets_the_partition_from_its_context_and_its_failure_is_shown() => _cluster.Run(async () =>
    {
        var replica = await _cluster.StartAsync("a", election => election.AddPartitionedJob<FailsOnOne>(2));

        await replica.UntilMapAsync(
            map => map.Partitions is [{ Status: PartitionStatus.Owned }, { Status: PartitionStatus.Failed }], "report");
        await replica.UntilLoggedAsync("Partition '1' of 'report'");
    });

    [Fact]
    public void A_job_class_that_injects_the_partition_fails_startup_with_advice() => _cluster.Run(async () =>
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _cluster.StartAsync("a", election => election.AddPartitionedJob<Injecting>(2)));

        Assert.Contains("use JobContext.Partition", error.Message, StringComparison.Ordinal);
    });

    private static Task UntilPlannedAsync(Replica replica, string[] keys) => Poll.UntilAsync(
        () => keys.All(key =>
            replica.Node.Work.Workload.Partitions!.Find("invoices")!.Local.Find(key)?.Runner.IsPlanned == true),
        "each partition has read its job's record");

    private Task<Replica> StartAsync(string node, JobSchedule schedule) => Create(node, schedule).StartAsync();

    private Replica Create(string node, JobSchedule schedule) => _cluster.Create(node, election =>
        election.AddPartitionedJob(
            "invoices",
            schedule,
            (_, _) => Task.FromResult<IEnumerable<string>>(_tenants),
            (context, _) =>
            {
                Assert.Same(context.Partition, context.Services.GetRequiredService<PartitionContext>());
                _runs.Write(context.Partition!.Key);
                return Task.CompletedTask;
            },
            options => options.KeyRefreshPeriod = TimeSpan.FromSeconds(5)));

    private sealed class FailsOnOne : ILeaderJob
    {
        public string Name => "report";

        public JobSchedule Schedule => JobSchedule.Every(TimeSpan.FromDays(1));

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) =>
            context.Partition!.Index == 1 ? throw new IOException("No space.") : Task.FromResult(JobOutcome.Done);
    }

    private sealed class Injecting(PartitionContext partition) : ILeaderJob
    {
        public string Name => partition.Key;

        public JobSchedule Schedule => JobSchedule.Manual;

        public Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping) =>
            Task.FromResult(JobOutcome.Done);
    }
}
