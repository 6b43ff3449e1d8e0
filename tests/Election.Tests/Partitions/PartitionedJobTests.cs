using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Partitions;

public sealed class PartitionedJobTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();
    private readonly Journal _runs = new();
    private volatile string[] _tenants = ["acme", "globex"];

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_run_is_not_repeated_by_the_next_owner_before_it_is_due()
    {
        var first = await StartAsync("a", JobSchedule.Every(TimeSpan.FromDays(1)));
        await _runs.UntilAsync("acme");
        await _runs.UntilAsync("globex");
        await first.Host.StopAsync();

        _tenants = [.. _tenants, "initech"];
        var second = await StartAsync("b", JobSchedule.Every(TimeSpan.FromDays(1)));
        await _runs.UntilAsync("initech");
        await UntilPlannedAsync(second, _tenants);
        await second.Host.StopAsync();

        Assert.Equal(_tenants, _runs.Lines.Order());
    }

    [Fact]
    public async Task A_run_request_runs_each_partition_once_but_not_a_key_that_is_added_later()
    {
        var replica = await StartAsync("a", JobSchedule.Manual);
        await UntilPlannedAsync(replica, _tenants);

        await replica.Node.RunJobAsync("invoices");
        await _runs.UntilAsync("acme");
        await _runs.UntilAsync("globex");
        _tenants = [.. _tenants, "initech"];
        await UntilPlannedAsync(replica, _tenants);
        await replica.Host.StopAsync();

        Assert.Equal(["acme", "globex"], _runs.Lines.Order());
    }

    [Fact]
    public async Task A_run_request_from_before_the_first_plan_is_served()
    {
        var replica = Create("a", JobSchedule.Manual);
        await replica.Node.RunJobAsync("invoices");

        await replica.StartAsync();

        await _runs.UntilAsync("acme");
        await _runs.UntilAsync("globex");
    }

    [Fact]
    public async Task A_paused_job_is_not_run_for_any_partition_until_it_is_resumed()
    {
        var replica = Create("a", JobSchedule.Every(TimeSpan.FromMilliseconds(50)));
        await replica.Node.PauseJobAsync("invoices");
        await replica.StartAsync();
        await UntilPlannedAsync(replica, _tenants);
        Assert.Empty(_runs.Lines);

        await replica.Node.ResumeJobAsync("invoices");

        await _runs.UntilAsync("acme", times: 2);
        await _runs.UntilAsync("globex", times: 2);
    }

    [Fact]
    public async Task To_even_out_the_counts_a_run_is_interrupted_only_if_it_has_retries()
    {
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _cluster.StartAsync("a", AddJobs);
        await _runs.UntilAsync("single starts", times: 2);
        await _runs.UntilAsync("repeated starts", times: 2);

        var newcomer = await _cluster.StartAsync("b", AddJobs);
        await _runs.UntilAsync("repeated starts", times: 3);
        await newcomer.UntilMapAsync(HasMoved, "repeated");
        finish.SetResult();

        await newcomer.UntilMapAsync(HasMoved, "single");
        await _runs.UntilAsync("single ends", times: 2);
        Assert.Equal((2, 2), (_runs.Count("single starts"), _runs.Count("single ends")));

        bool HasMoved(PartitionMap map) => map.Moves.Any(move => move.To == newcomer.Node.Id);

        void AddJobs(ElectionBuilder election)
        {
            foreach (var (name, retry) in new[] { ("single", JobRetry.Never), ("repeated", JobRetry.Default) })
            {
                election.AddPartitionedJob(
                    name,
                    JobSchedule.Every(TimeSpan.FromDays(1)),
                    2,
                    async (_, stopping) =>
                    {
                        _runs.Write($"{name} starts");
                        await finish.Task.WaitAsync(stopping);
                        _runs.Write($"{name} ends");
                    },
                    retry: retry);
            }
        }
    }

    [Fact]
    public async Task A_job_class_gets_the_partition_from_its_context_and_its_failure_is_shown()
    {
        var replica = await _cluster.StartAsync("a", election => election.AddPartitionedJob<FailsOnOne>(2));

        await replica.UntilMapAsync(
            map => map.Partitions is [{ Status: PartitionStatus.Owned }, { Status: PartitionStatus.Failed }], "report");
        await replica.UntilLoggedAsync("Partition '1' of 'report'");
    }

    [Fact]
    public async Task A_job_class_that_injects_the_partition_fails_startup_with_advice()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _cluster.StartAsync("a", election => election.AddPartitionedJob<Injecting>(2)));

        Assert.Contains("use JobContext.Partition", error.Message, StringComparison.Ordinal);
    }

    private static Task UntilPlannedAsync(Replica replica, string[] keys) => Wait.UntilAsync(
        () => keys.All(key =>
            replica.Node.JobClient.Partitions!.Find("invoices")!.Local.Find(key)?.Worker is JobWorker worker &&
            worker.Jobs.IsPlanned),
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
            options => options.KeyRefreshPeriod = TimeSpan.FromMilliseconds(50)));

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
