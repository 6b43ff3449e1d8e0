using AspireElection.Jobs;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.JobNodes;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests pausing, resuming and running jobs on request, in simulated time.</summary>
public sealed class JobCommandTests
{
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);
    private static readonly StoreUnavailableException Outage = new("The store is down.");

    [Fact]
    public void A_pause_on_a_follower_takes_effect_within_a_retry_period() => Run(async (world, nodes) =>
    {
        var job = Every("job", 1, nodes.RecordStart);
        await nodes.StartControlledAsync("a", job);
        var (follower, _) = await nodes.StartControlledAsync("b", job);
        await UntilSecondAsync(world, 10.1);

        await follower.PauseJobAsync("job");
        await UntilSecondAsync(world, 100);

        Assert.InRange(nodes.StartTimes[^1], 10, 12.1);
        var state = await nodes.StateAsync();
        Assert.True(state is { Status: LeaderJobStatus.Paused, State: "paused", IsPaused: true, NextRun: null });
    });

    [Theory]
    [InlineData("every")]
    [InlineData("cron")]
    public void Resuming_skips_the_missed_runs_and_keeps_the_schedule(string kind) => Run(async (world, nodes) =>
    {
        var (leader, _) = await nodes.StartControlledAsync("a", Minutely(nodes, kind));
        await UntilSecondAsync(world, 70);
        await leader.PauseJobAsync("job");
        await UntilSecondAsync(world, 250);

        await leader.ResumeJobAsync("job");
        await UntilSecondAsync(world, 370);

        Assert.Equal([60, 300, 360], StartsAfterZero(nodes));
    });

    [Theory]
    [InlineData("every")]
    [InlineData("cron")]
    public void A_pause_and_a_resume_without_a_leader_replay_nothing(string kind) => Run(async (world, nodes) =>
    {
        var job = Minutely(nodes, kind);
        var (first, _) = await nodes.StartControlledAsync("a", job);
        await UntilSecondAsync(world, 70);
        first.Standby = true;
        await first.PauseJobAsync("job");
        await UntilSecondAsync(world, 250);
        await first.ResumeJobAsync("job");

        await nodes.StartControlledAsync("b", job);
        await UntilSecondAsync(world, 310);

        Assert.Equal([60, 300], StartsAfterZero(nodes));
    });

    [Fact]
    public void Resuming_a_job_that_is_not_paused_keeps_its_catch_up_run() => Run(async (world, nodes) =>
    {
        var (node, _) = await nodes.StartControlledAsync("a", Minutely(nodes, "cron"));
        node.Standby = true;
        await UntilSecondAsync(world, 90);

        await node.ResumeJobAsync("job");
        node.Standby = false;
        await UntilSecondAsync(world, 100);

        Assert.Equal([90], StartsAfterZero(nodes));
    });

    [Fact]
    public void A_new_leader_never_starts_a_job_paused_just_before_the_failover() => Run(async (world, nodes) =>
    {
        var job = Every("job", 1, nodes.RecordStart);
        var (_, leaderStore) = await nodes.StartControlledAsync("a", job);
        var (follower, _) = await nodes.StartControlledAsync("b", job);
        leaderStore.Failure = Outage;

        await follower.PauseJobAsync("job");
        await UntilSecondAsync(world, 60);

        Assert.True(follower.IsLeader);
        Assert.NotEqual("b", (await nodes.StateAsync()).LastNode);
    });

    [Fact]
    public void A_pause_lets_the_current_run_finish() => Run(async (world, nodes) =>
    {
        var (leader, _) =
            await nodes.StartControlledAsync("a", Every("job", 5, nodes.RunFor(TimeSpan.FromSeconds(20))));

        await leader.PauseJobAsync("job");
        Assert.True(await nodes.StateAsync() is { Status: LeaderJobStatus.Running, IsPaused: true });
        await UntilSecondAsync(world, 60);

        Assert.True(await nodes.StateAsync() is { Status: LeaderJobStatus.Paused, LastRuns: [{ Outcome: "done" }] });
    });

    [Fact]
    public void A_manual_job_is_listed_and_runs_once_per_request_under_any_leader() => Run(async (world, nodes) =>
    {
        var job = Manual(nodes, TimeSpan.Zero);
        var (leader, _) = await nodes.StartControlledAsync("a", job);
        var (follower, _) = await nodes.StartControlledAsync("b", job);
        await UntilSecondAsync(world, 30);
        Assert.True(await nodes.StateAsync() is { Schedule: "manual", Status: LeaderJobStatus.Waiting, NextRun: null });

        await follower.RunJobAsync("job");
        await world.DelayAsync(RetryPeriod);
        Assert.Single(nodes.StartTimes);
        await leader.StopAsync();
        await UntilSecondAsync(world, 90);
        Assert.Single(nodes.StartTimes);

        await follower.RunJobAsync("job");
        await world.DelayAsync(RetryPeriod);
        Assert.Equal(2, nodes.StartTimes.Count);
    });

    [Fact]
    public void A_run_request_that_the_leader_never_read_is_served_by_its_successor() => Run(async (world, nodes) =>
    {
        var job = Manual(nodes, TimeSpan.Zero);
        var (_, leaderStore) = await nodes.StartControlledAsync("a", job);
        var (follower, _) = await nodes.StartControlledAsync("b", job);
        leaderStore.Failure = Outage;

        await follower.RunJobAsync("job");
        await UntilSecondAsync(world, 60);

        Assert.True(await nodes.StateAsync() is { Runs: 1, LastNode: "b" });
        Assert.Single(nodes.StartTimes);
    });

    [Theory]
    [InlineData(null, 2)]
    [InlineData(0, 1)]
    public void An_interrupted_requested_run_of_a_paused_job_is_repeated_as_its_retry_policy_allows(
        int? maxRetries, int starts) => Run(async (world, nodes) =>
    {
        var job = Manual(nodes, TimeSpan.FromSeconds(30)) with { Retry = new JobRetry { MaxRetries = maxRetries } };
        var (leader, leaderStore) = await nodes.StartControlledAsync("a", job);
        await nodes.StartControlledAsync("b", job);
        await leader.PauseJobAsync("job");
        await leader.RunJobAsync("job");
        await world.DelayAsync(RetryPeriod);

        leaderStore.Failure = Outage;
        await UntilSecondAsync(world, 200);

        Assert.Equal(starts, nodes.StartTimes.Count);
        Assert.Equal(LeaderJobStatus.Paused, (await nodes.StateAsync()).Status);
    });

    [Fact]
    public void A_successor_that_reads_the_commands_late_does_not_repeat_a_run_that_must_not_be_retried() =>
        Run(async (world, nodes) =>
        {
            var job = Manual(nodes, TimeSpan.FromSeconds(30)) with { Retry = JobRetry.Never };
            var (leader, leaderStore) = await nodes.StartControlledAsync("a", job);
            var (_, store) = await nodes.StartControlledAsync("b", job);
            await leader.RunJobAsync("job");
            await world.DelayAsync(RetryPeriod);
            (store.OnRead, leaderStore.Failure) = (DenySideElections, Outage);
            await UntilSecondAsync(world, 30);

            store.OnRead = null;
            await UntilSecondAsync(world, 200);

            Assert.Single(nodes.StartTimes);
        });

    [Fact]
    public void A_pause_outlasts_a_loss_of_the_stores_data_and_can_then_be_ended() => Run(async (world, nodes) =>
    {
        var (leader, _) = await nodes.StartControlledAsync("a", Every("job", 10, nodes.RecordStart));
        await leader.PauseJobAsync("job");
        await world.DelayAsync(RetryPeriod);
        nodes.Nodes.Wipe();
        await UntilSecondAsync(world, 120);
        Assert.True((await nodes.StateAsync()).IsPaused);
        Assert.Single(nodes.StartTimes);

        await leader.ResumeJobAsync("job");
        await UntilSecondAsync(world, 131);

        Assert.InRange(nodes.StartTimes[^1], 120, 131);
    });

    [Fact]
    public void Requests_during_a_run_are_served_by_one_more_run() => Run(async (world, nodes) =>
    {
        var (leader, _) = await nodes.StartControlledAsync("a", Manual(nodes, TimeSpan.FromSeconds(10)));

        for (var i = 0; i < 4; i++)
        {
            await leader.RunJobAsync("job");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
        }

        await UntilSecondAsync(world, 100);
        Assert.Equal(2, nodes.StartTimes.Count);
    });

    [Fact]
    public void A_paused_run_once_job_holds_back_later_ones_until_it_is_resumed() => Run(async (world, nodes) =>
    {
        List<string> order = [];
        ILeaderJob[] jobs = [Once("first", _ => order.Add("first")), Once("second", _ => order.Add("second"))];
        await nodes.Create("admin", jobs).PauseJobAsync("first");
        var (leader, _) = await nodes.StartControlledAsync("a", jobs);
        await UntilSecondAsync(world, 30);
        Assert.Empty(order);

        await leader.ResumeJobAsync("first");
        await world.DelayAsync(RetryPeriod);

        Assert.Equal(["first", "second"], order);
    });

    [Fact]
    public void A_node_without_the_job_can_pause_it_and_an_unknown_name_is_rejected() => Run(async (_, nodes) =>
    {
        await nodes.StartControlledAsync("a", Every("job", 60, nodes.RecordStart));
        var admin = nodes.Nodes.New("admin", options => options.Observer = true).Candidate;

        await admin.PauseJobAsync("job");
        var error = await Assert.ThrowsAsync<ArgumentException>(() => admin.RunJobAsync("jbo"));

        Assert.True(Assert.Single(await admin.GetJobsAsync()).IsPaused);
        Assert.StartsWith("Election 'jobs' has no job 'jbo'; it has: job", error.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_command_whose_lease_was_superseded_is_repeated_under_a_new_one() => Run(async (_, nodes) =>
    {
        await nodes.StartControlledAsync("a", Every("job", 60, nodes.RecordStart));
        var (admin, store) = nodes.Nodes.New("admin");
        var leases = 0;
        store.OnAcquire = async acquire =>
        {
            var grant = await acquire();
            if (++leases == 1)
                await nodes.Nodes.Store.WriteAsync(grant.Term with { Token = grant.Term.Token + 1 }, "k", "v", default);
            return grant;
        };

        await admin.PauseJobAsync("job");

        Assert.Equal((2, true), (leases, (await nodes.StateAsync()).IsPaused));
    });

    [Fact]
    public void A_command_fails_while_the_store_is_unavailable() => Run(async (_, nodes) =>
    {
        var (node, store) = await nodes.StartControlledAsync("a", Every("job", 60, nodes.RecordStart));
        store.Failure = Outage;

        Assert.Same(Outage, await Assert.ThrowsAsync<StoreUnavailableException>(() => node.PauseJobAsync("job")));
    });

    [Fact]
    public void A_command_waits_out_the_lease_of_a_node_that_crashed_during_its_own() => Run(async (world, nodes) =>
    {
        var (node, _) = await nodes.StartControlledAsync("a", Every("job", 60, nodes.RecordStart));
        await nodes.Nodes.Store.AcquireAsync(
            new Candidacy(JobCommands.ElectionOf(Nodes.Election), new("crashed", "1"), Nodes.LeaseDuration), default);

        await node.PauseJobAsync("job");

        Assert.InRange(TimeSpan.FromTicks(world.Clock.Now), Nodes.LeaseDuration, Nodes.LeaseDuration + RetryPeriod);
        Assert.True((await nodes.StateAsync()).IsPaused);
    });

    [Fact]
    public void If_the_commands_are_unreadable_jobs_run_by_the_recorded_ones_and_one_warning_is_logged() =>
        SimulatedWorld.Run(async world =>
        {
            var log = new CapturingLogger();
            var nodes = new JobNodes(world, log);
            var pausedRuns = 0;
            ILeaderJob[] jobs = [Every("job", 10, nodes.RecordStart), Every("paused", 10, () => pausedRuns++)];
            var (leader, _) = await nodes.StartControlledAsync("a", jobs);
            var (_, store) = await nodes.StartControlledAsync("b", jobs);
            await leader.PauseJobAsync("paused");
            await world.DelayAsync(RetryPeriod);
            store.OnRead = DenySideElections;

            await leader.StopAsync();
            await UntilSecondAsync(world, 65);

            Assert.Equal((7, 1), (nodes.StartTimes.Count, pausedRuns));
            Assert.EndsWith(
                "Permission denied.",
                Assert.Single(log.Lines, line => line.Contains("'jobs.job-commands'", StringComparison.Ordinal)),
                StringComparison.Ordinal);
        }, TimeSpan.FromHours(1));

    [Fact]
    public void A_served_request_is_not_repeated_after_an_earlier_release_has_rewritten_the_jobs_state() =>
        Run(async (world, nodes) =>
        {
            var job = Manual(nodes, TimeSpan.Zero);
            var (leader, _) = await nodes.StartControlledAsync("a", job);
            await leader.RunJobAsync("job");
            await world.DelayAsync(RetryPeriod);
            var withoutNewFields = await nodes.StateAsync() with { RunRequest = 0 };
            await nodes.Nodes.Store.WriteAsync(leader.Leadership!.Term, "jobs/job", withoutNewFields.ToJson(), default);
            await leader.StopAsync();

            await nodes.StartControlledAsync("b", job);
            await UntilSecondAsync(world, 60);

            Assert.Single(nodes.StartTimes);
        });

    [Fact]
    public void A_served_request_is_not_repeated_by_another_node_after_the_jobs_records_were_deleted() =>
        Run(async (world, nodes) =>
        {
            var job = Manual(nodes, TimeSpan.Zero);
            var (leader, _) = await nodes.StartControlledAsync("a", job);
            await leader.RunJobAsync("job");
            await world.DelayAsync(RetryPeriod);
            foreach (var key in (string[])["jobs/job", "jobs/job/control", "jobs/job/runs"])
                await nodes.Nodes.Store.WriteAsync(leader.Leadership!.Term, key, "", default);

            await leader.StopAsync();
            await nodes.StartControlledAsync("b", job);
            await UntilSecondAsync(world, 60);

            Assert.Single(nodes.StartTimes);
        });

    [Fact]
    public void Commands_of_an_earlier_release_are_ordered_with_later_ones() => Run(async (world, nodes) =>
    {
        var (leader, _) = await nodes.StartControlledAsync("a", Every("job", 3600, nodes.RecordStart));
        await leader.PauseJobAsync("job");
        await leader.RunJobAsync("job");
        await UntilSecondAsync(world, 10);

        await leader.Work.Operator.Store.WriteAsync(
            (term, _) =>
            [
                ("run/job", $"{term.Token}"),
                ("pause/job", $$"""{"isPaused":false,"at":"{{world.Clock.GetUtcNow():O}}"}"""),
            ],
            default);
        await UntilSecondAsync(world, 60);

        Assert.Equal((3, false), (nodes.StartTimes.Count, (await nodes.StateAsync()).IsPaused));
    });

    [Fact]
    public void A_resume_from_a_node_whose_clock_is_behind_catches_up_nothing() => Run(async (world, nodes) =>
    {
        var job = Minutely(nodes, "cron");
        var (leader, _) = await nodes.StartControlledAsync("a", job);
        await leader.PauseJobAsync("job");
        await UntilSecondAsync(world, 250);

        await leader.Work.Operator.Store.WriteAsync(
            (_, commands) =>
            [
                JobCommands.ToEntry(
                    "job",
                    new PauseCommand(false, world.Clock.GetUtcNow().AddHours(-1), commands.PauseOf("job")!.Order + 1)),
            ],
            default);
        await UntilSecondAsync(world, 310);

        Assert.Equal([300], StartsAfterZero(nodes));
    });

    private static void Run(Func<SimulatedWorld, JobNodes, Task> test) =>
        SimulatedWorld.Run(world => test(world, new JobNodes(world)), TimeSpan.FromHours(1));

    private static void DenySideElections(string election)
    {
        if (election != Nodes.Election)
            throw new StoreUnavailableException("Permission denied.");
    }

    private static Task UntilSecondAsync(SimulatedWorld world, double second) =>
        world.DelayAsync(TimeSpan.FromSeconds(second) - TimeSpan.FromTicks(world.Clock.Now));

    private static TestJob Minutely(JobNodes nodes, string kind) => Every("job", 60, nodes.RecordStart) with
    {
        Schedule = kind == "cron" ? JobSchedule.Cron("* * * * *") : JobSchedule.Every(TimeSpan.FromMinutes(1)),
    };

    private static TestJob Manual(JobNodes nodes, TimeSpan duration) =>
        new("job", JobSchedule.Manual, nodes.RunFor(duration));

    private static IEnumerable<int> StartsAfterZero(JobNodes nodes) =>
        nodes.StartTimes.Select(time => (int)Math.Round(time)).Where(second => second > 0);
}
