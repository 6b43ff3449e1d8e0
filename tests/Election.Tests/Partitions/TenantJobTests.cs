using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Partitions;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Partitions;

/// <summary>Tests jobs with long runs, many keys and failures, with default options and real durations.</summary>
public sealed class TenantJobTests
{
    private readonly Cluster _cluster = new();
    private readonly List<string> _started = [];
    private (int Running, int Most, int Canceled) _runs;

    [Fact]
    public void Evening_out_the_counts_waits_for_runs_even_if_the_job_is_never_idle() => _cluster.Run(async () =>
    {
        var first = await StartAsync("a", JobSchedule.Every(TimeSpan.FromSeconds(1)), seconds: 30);
        await _cluster.UntilAsync(() => _runs.Running == 6, "all partitions run");

        await StartAsync("b", JobSchedule.Every(TimeSpan.FromSeconds(1)), seconds: 30);
        await first.UntilMapAsync(map => map.Partitions.Count(p => p.Owner?.NodeId == "b") == 3, "sync");
        await _cluster.UntilAsync(() => _runs.Running == 6, "all partitions run again");

        Assert.Equal(0, _runs.Canceled);
    });

    [Fact]
    public void Runs_beyond_the_limit_wait_for_their_turn_and_obey_a_pause() => _cluster.Run(async () =>
    {
        var replica = await StartAsync("a", JobSchedule.Once("1"), seconds: 10, limit: 2);
        await _cluster.UntilAsync(() => _started.Count == 4, "two turns have started");

        await replica.Node.PauseJobAsync("sync");
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));
        var whilePaused = _started.Count;
        await replica.Node.ResumeJobAsync("sync");
        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(1));

        Assert.Equal((4, 6, 6, 2), (whilePaused, _started.Count, _started.Distinct().Count(), _runs.Most));
    });

    [Fact]
    public void A_stop_does_not_wait_for_the_runs_that_have_no_turn() => _cluster.Run(async () =>
    {
        var replica = await StartAsync("a", JobSchedule.Once("1"), seconds: 100, limit: 1);
        await _cluster.UntilAsync(() => _started.Count == 1, "a run has started");
        var stoppingAt = Poll.Clock.GetTimestamp();

        await replica.Host.StopAsync();

        Assert.InRange(Poll.Clock.GetElapsedTime(stoppingAt).TotalSeconds, 0, 3);
    });

    [Fact]
    public void A_limit_of_concurrent_runs_for_a_service_fails_host_startup() => _cluster.Run(async () =>
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _cluster.StartAsync("a", 2, options => options.MaxConcurrentRuns = 1));

        Assert.Contains("Use MaxPerNode", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void Any_node_reads_the_last_error_and_success_and_the_next_run_of_a_key() => _cluster.Run(async () =>
    {
        var (runs, startedAt) = (0, _cluster.World.Clock.GetUtcNow());
        await _cluster.StartAsync("a", election => election.AddPartitionedJob(
            "sync",
            JobSchedule.Every(TimeSpan.FromSeconds(2)),
            (_, _) => Task.FromResult<IEnumerable<string>>(["contoso"]),
            (_, _) => ++runs == 1 ? Task.CompletedTask : throw new IOException("The tenant is locked.")));
        var other = await _cluster.StartAsync("other", _ => { });
        await _cluster.UntilAsync(() => runs > PastRun.Kept + 1, "the success has left the recent runs");

        var map = await other.Node.GetPartitionsAsync("sync");
        var state = (await map.GetJobStateAsync(map.Find("contoso")!))!;

        Assert.Equal("The tenant is locked.", state.LastError);
        Assert.InRange(state.LastSuccess!.Value, startedAt, startedAt.AddSeconds(5));
        Assert.InRange(state.NextRun!.Value, state.LastRun!.Value, state.LastRun.Value.AddSeconds(2));
    });

    [Fact]
    public void A_failed_job_moves_once_and_stays_until_it_fails_on_its_new_owner() => _cluster.Run(async () =>
    {
        var first = await _cluster.Create("a", Add, UseDefaultLease).StartAsync();
        await _cluster.Create("b", Add, UseDefaultLease).StartAsync();
        await first.UntilMapAsync(map => map.Partitions.Any(p => p.Status == PartitionStatus.Failed), "sync");

        await _cluster.World.DelayAsync(TimeSpan.FromMinutes(5));
        var map = await first.Node.GetPartitionsAsync("sync");

        Assert.Equal([1, 1], map.Moves.Select(move => move.Count));
        Assert.Equal(PartitionStatus.Failed, map.Partitions[0].Status);

        static void UseDefaultLease(ElectionOptions options) => options.LeaseDuration = Replica.DefaultLeaseDuration;

        static void Add(ElectionBuilder election) => election.AddPartitionedJob(
            "sync",
            JobSchedule.Every(TimeSpan.FromDays(1)),
            6,
            (context, _) => context.Partition!.Index == 0 ? throw new IOException("Locked.") : Task.CompletedTask,
            retry: JobRetry.Never);
    });

    [Theory]
    [InlineData(4_000, 96, true)]
    [InlineData(4_000, 97, false)]
    public void Only_the_total_of_all_key_sources_is_limited(int tenants, int regions, bool fits) =>
        _cluster.Run(async () =>
        {
            var listed = 0;
            var replica = await _cluster.StartAsync("a", election =>
            {
                Add(election, "tenants", () => tenants);
                Add(election, "regions", () => listed);
            });
            await replica.UntilMapAsync(map => map.Partitions.Count == tenants, "tenants");

            listed = regions;

            await replica.UntilMapAsync(
                map => fits ? map.Partitions.Count == regions : map.Problems.Any(p => p.Contains(
                    "the 96 that fit", StringComparison.Ordinal)),
                "regions");

            static void Add(ElectionBuilder election, string name, Func<int> count) => election.AddPartitionedJob(
                name,
                JobSchedule.Manual,
                (_, _) => Task.FromResult(Enumerable.Range(0, count()).Select(key => $"{key}")),
                (_, _) => Task.CompletedTask,
                options => (options.MaxPerNode, options.KeyRefreshPeriod) = (1, TimeSpan.FromSeconds(5)));
        });

    private Task<Replica> StartAsync(string node, JobSchedule schedule, int seconds, int? limit = null) =>
        _cluster.StartAsync(node, election => election.AddPartitionedJob(
            "sync",
            schedule,
            6,
            async (context, stopping) =>
            {
                _started.Add(context.Partition!.Key);
                _runs.Most = Math.Max(_runs.Most, ++_runs.Running);
                using (stopping.Register(() => _runs.Canceled++))
                using (new Undo(() => _runs.Running--))
                    await Task.Delay(TimeSpan.FromSeconds(seconds), _cluster.World.Clock, stopping);
            },
            options => options.MaxConcurrentRuns = limit));
}
