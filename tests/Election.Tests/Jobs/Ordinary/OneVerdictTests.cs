using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Partitioning;
using AspireElection.Dashboard.Watching;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>Compares the health check, the gauge, the page's banner and the row in Aspire.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class OneVerdictTests
{
    private const string Name = "QueueReader";

    private static readonly JobSchedule Daily = JobSchedule.Every(TimeSpan.FromDays(1));

    public static TheoryData<string> Reasons =>
        new(Enum.GetNames<ProblemReason>().Select(reason => reason.ToLowerInvariant()).Append("none"));

    [Theory]
    [MemberData(nameof(Reasons))]
    public void All_four_agree_on_each_reason(string reason) => Deployment.Run(async cluster =>
    {
        var released = new TaskCompletionSource();
        if (reason == "missing")
            await cluster.StartAsync(election => election.AddJob("other", Daily, () => { }));

        await cluster.StartAsync(election => Add(election, reason, cluster, released.Task));
        await cluster.DelayAsync(reason is "missing" or "overdue" ? 17 * 60 : 90);

        var isHealthy = reason == "none";
        var replica = cluster.Replicas[^1];
        var health = await Deployment.HealthOfAsync(replica);
        Assert.Equal(isHealthy, !health.Contains(Name, StringComparison.Ordinal));
        Assert.Equal([reason], MeasureReasons(replica));
        // A row has no value that changes every second.
        var row = health.Replace(" by 120 s", "", StringComparison.Ordinal);
        Assert.Equal(isHealthy ? null : row, await ReadRowAsync(cluster));
        var banner = await ReadBannerAsync(cluster);
        Assert.Equal(isHealthy ? Condition.Healthy : Condition.Warning, banner.Condition);
        Assert.Equal(isHealthy, !banner.Headline.Contains(Name, StringComparison.Ordinal));
        released.SetResult();
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_service_that_runs_nowhere_while_a_job_finishes_is_blocked_for_every_observer(bool failsToStop) =>
        Deployment.Run(async cluster =>
        {
            var old = await cluster.StartAsync(Add);
            var next = await cluster.StartAsync(Add);
            await cluster.DelayAsync(2);
            var stopping = old.Host.StopAsync();

            await cluster.DelayAsync(55);
            await cluster.AssertHealthyAsync();
            await cluster.DelayAsync(20);

            await cluster.AssertReportedAsync(old, "'QueueReader' has not started, because its leader is stopping");
            Assert.Contains(old.Log, line => line.Contains("because its leader is stopping"));
            Assert.Contains("'QueueReader' has not been running", await Deployment.HealthOfAsync(next));
            Assert.Contains(Name, (await ReadBannerAsync(cluster)).Headline);
            await stopping;
            await cluster.StopAsync(old);
            await cluster.DelayAsync(10);
            await cluster.AssertHealthyAsync();

            void Add(ElectionBuilder election)
            {
                election.Services.Configure<HostOptions>(host =>
                    host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
                election.Services.PostConfigureAll<ElectionOptions>(o => o.DrainLimit = TimeSpan.FromMinutes(30));
                var finishes = new JobRetry { FinishOnHandover = true };
                election.AddHostedService(_ => new QueueReader(ReadAsync))
                    .AddLeaderJob("export", Daily, (_, token) => cluster.DelayAsync(120, token), finishes);
            }

            async Task ReadAsync(CancellationToken token)
            {
                await Task.WhenAny(cluster.DelayAsync(9999, token));
                if (failsToStop)
                    throw new IOException("The connection is closed.");
            }
        });

    [Fact]
    public void A_service_that_is_resumed_behind_a_once_job_gets_its_minute() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(election => election
            .AddHostedService(_ => new QueueReader(token => cluster.DelayAsync(9999, token)))
            .AddLeaderJob("backfill", JobSchedule.Once("v1"), (_, token) => cluster.DelayAsync(999, token)));
        await replica.Node.PauseJobAsync(Name);
        await cluster.DelayAsync(300);

        await replica.Node.ResumeJobAsync(Name);
        await cluster.DelayAsync(50);
        await cluster.AssertHealthyAsync();
        await cluster.DelayAsync(20);

        await cluster.AssertReportedAsync(replica, "'QueueReader' has not started");
    });

    [Theory]
    [InlineData("cancel", 25, "after it was canceled")]
    [InlineData("resign", 8, "beyond the drain limit")]
    public void A_run_that_outlives_a_cancellation_is_hung(string command, int excused, string text) =>
        Deployment.Run(async cluster =>
        {
            var released = new TaskCompletionSource();
            var replica = await cluster.StartAsync(e => e.AddLeaderJob("import", Daily, (_, _) => released.Task));

            _ = command == "cancel" ? replica.Node.CancelJobAsync("import") : replica.Node.ResignAsync();
            await cluster.DelayAsync(excused);
            await cluster.AssertHealthyAsync();
            await cluster.DelayAsync(15);

            await cluster.AssertReportedAsync(replica, $"'import' hangs {text}");
            released.SetResult();
            await cluster.DelayAsync(10);
            await cluster.AssertHealthyAsync();
        });

    [Fact]
    public void A_job_that_fails_slower_than_its_period_is_reported_with_its_own_error() =>
        Deployment.Run(async cluster =>
        {
            var everyMinute = JobSchedule.Every(TimeSpan.FromMinutes(1));
            var replica = await cluster.StartAsync(e => e.AddLeaderJob("sync", everyMinute, async Task (_, token) =>
            {
                await cluster.DelayAsync(100, token);
                throw new TimeoutException("No response.");
            }));

            await cluster.DelayAsync(350);

            await cluster.AssertReportedAsync(replica, "'sync' failed: No response.");
            Assert.Null((await replica.StateAsync("sync"))!.LastError);
        });

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_backfill_is_overdue_only_after_its_second_failure(int failures, bool isHealthy) =>
        Deployment.Run(async cluster =>
        {
            var schedule = JobSchedule.Once("v1").InBackground();
            var replica = await cluster.StartAsync(e => e.AddLeaderJob("backfill", schedule, async (run, token) =>
            {
                await cluster.DelayAsync(run.Attempt <= failures ? 600 : 9999, token);
                throw new IOException("Deadlock.");
            }));

            await cluster.DelayAsync(3600);

            var health = await Deployment.HealthOfAsync(replica);
            Assert.Matches(isHealthy ? "^$" : "overdue.*Deadlock", health);
        });

    [Theory]
    [InlineData(0, 0)]
    [InlineData(30, 1)]
    public void A_service_that_returns_stays_running_and_only_a_late_return_is_a_warning(int seconds, int warnings) =>
        Deployment.Run(async cluster =>
        {
            var replica = await cluster.StartAsync(election => election.AddHostedService(
                _ => new QueueReader(token => cluster.DelayAsync(seconds, token)), Declarations.EndsItsWork));
            var startedAt = cluster.Now;

            await cluster.DelayAsync(90);

            var state = (await replica.StateAsync(Name))!;
            Assert.Equal(LeaderJobStatus.Running, state.Status);
            Assert.Equal(seconds, (state.View.ReturnedAt!.Value - startedAt).TotalSeconds, tolerance: 1);
            Assert.Equal(warnings, replica.Log.Count(line => line.Contains("'QueueReader' returned")));
            await cluster.AssertHealthyAsync();
        });

    [Fact]
    public void A_service_that_returns_because_it_is_stopped_causes_no_warning() => Deployment.Run(async cluster =>
    {
        var replica = await cluster.StartAsync(election =>
            election.AddHostedService(_ => new QueueReader(token => Task.WhenAny(cluster.DelayAsync(999, token)))));
        await cluster.DelayAsync(30);

        await replica.Node.PauseJobAsync(Name);
        await cluster.DelayAsync(90);

        Assert.DoesNotContain(replica.Log, line => line.Contains("returned"));
        await cluster.AssertHealthyAsync();
    });

    private static void Add(ElectionBuilder election, string reason, Deployment cluster, Task released)
    {
        var success = Task.CompletedTask;
        var failure = Task.FromException(new IOException("No route."));
        var limit = new JobRetry { TimeLimit = TimeSpan.FromSeconds(10) };
        var slowRetry = new JobRetry { InitialDelay = TimeSpan.FromHours(1), MaxDelay = TimeSpan.FromHours(1) };
        _ = reason switch
        {
            "failed" => election.AddLeaderJob(Name, Daily, (_, _) => failure),
            "failing" => election.AddHostedService(_ => new QueueReader(_ => failure)),
            "hung" => election.AddLeaderJob(Name, Daily, (_, _) => released, limit),
            "blocked" => election.AddHostedService(_ => new QueueReader(_ => released))
                .AddLeaderJob("backfill", JobSchedule.Once("v1"), (_, token) => cluster.DelayAsync(999, token)),
            "missing" => election.AddHostedService(_ => new QueueReader(_ => released)),
            "unowned" => election.AddPartitionedJob(Name, Daily, 4, (_, _) => success, o => o.MaxPerNode = 2),
            "undeclared" => election.AddHostedService(_ => new QueueReader(_ => success)),
            // A single failure is no problem until the job is overdue.
            _ => election.AddLeaderJob(Name, Daily, (_, _) => failure, slowRetry),
        };
    }

    private static List<string> MeasureReasons(Replica replica)
    {
        List<string> reasons = [];
        using var meters = Metrics.Listen((name, value, tags) =>
        {
            var isOwn = tags.ContainsValue(replica.Node.Election) && tags.ContainsValue(Name);
            if (name == "election.job.unhealthy" && isOwn && (value > 0 || tags.ContainsValue("none")))
                reasons.Add((string)tags["reason"]!);
        });
        meters.RecordObservableInstruments();
        return reasons.Count > 1 ? reasons.FindAll(reason => reason != "none") : reasons;
    }

    private static async Task<string?> ReadRowAsync(Deployment cluster)
    {
        List<WorkReport> reports = [];
        foreach (var node in cluster.Replicas.Select(replica => replica.Node))
            reports.Add(await new WorkReporter(node, node.Work, new(Poll.Clock)).CreateAsync(withRows: true));
        return WorkReport.FindProblem(Name, reports);
    }

    /// <summary>Reads what a standalone page reads, which runs no work.</summary>
    private static async Task<StatusSummary> ReadBannerAsync(Deployment cluster)
    {
        var node = cluster.Replicas[^1].Node;
        var work = await JobStateReader.ReadAsync(cluster.Store, node.Election, [], default);
        List<PartitionedSnapshot> partitioned = [];
        foreach (var name in work.Commands.Partitioned)
            partitioned.Add(new(name, IsService: false) { Map = await node.GetPartitionsAsync(name) });

        var snapshot = new MonitorSnapshot(node.Election, "memory")
        {
            Leader = node.Leader,
            LeaseEndsAt = long.MaxValue / 2,
            LeaseDuration = new ElectionOptions().LeaseDuration,
            Members = await cluster.Store.ListAsync(node.Election, default),
            Jobs = work.Jobs,
            Partitioned = partitioned,
            Reports = [.. ProblemReporter.Read(work.Commands)],
            IsComplete = true,
        };
        return StatusSummary.Create(snapshot, Poll.Clock);
    }
}
