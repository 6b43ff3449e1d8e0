using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.JobNodes;

namespace AspireElection.Tests.Jobs;

/// <summary>Tests singleton jobs across leader changes.</summary>
public sealed class JobsTests
{
    [Theory]
    [InlineData("1", false)]
    [InlineData("0", true)]
    [InlineData(null, true)]
    public void A_job_start_recorded_after_its_success_does_not_rerun_the_same_version_of_a_run_once_job(
        string? version, bool runsAgain) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var (term, startedAt) =
                (new Term(Nodes.Election, new CandidateId("old", "gone"), 1), world.Clock.GetUtcNow());
            var result =
                new PastRun { Started = startedAt, Node = "old", Term = 1, Outcome = "done", Version = version };
            var startRecord = new JobState
            {
                Job = "migrations",
                Schedule = "once",
                State = "running",
                LastRun = startedAt,
                LastTerm = 1,
                LastNode = "old",
            };
            await nodes.Nodes.Store.WriteAsync(term, "jobs/migrations/runs", PastRun.ToJson([result]), default);
            await nodes.Nodes.Store.WriteAsync(term, "jobs/migrations", startRecord.ToJson(), default);
            var ran = false;
            await nodes.StartLeaderAsync("node-1", Once("migrations", _ => ran = true));
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(runsAgain, ran);
            Assert.Equal(
                "1",
                Assert.Single(await JobState.ReadAllAsync(nodes.Nodes.Store, Nodes.Election, default)).DoneVersion);
        });

    [Fact]
    public void A_failing_run_once_job_shows_its_error_and_is_retried_until_it_succeeds() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var attempts = new List<long>();
            await nodes.StartLeaderAsync("node-1", Once("migrations", _ =>
            {
                attempts.Add(world.Clock.Now);
                if (attempts.Count <= 4)
                    throw new InvalidOperationException("relation\n\"products\" exists");
            }));
            await world.UntilAsync(() => attempts.Count == 4, TimeSpan.FromSeconds(10), "the job is retried");
            var failed = await nodes.StateAsync("migrations");
            Assert.Equal(("failed", "relation \"products\" exists"), (failed.State, failed.LastError));
            await world.DelayAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(
                [1, 2, 4, 8],
                attempts.Zip(attempts.Skip(1))
                    .Select(t => Math.Round(TimeSpan.FromTicks(t.Second - t.First).TotalSeconds)));
            var done = await nodes.StateAsync("migrations");
            Assert.Equal(("done", null, 5L), (done.State, done.LastError, done.Runs));
        });

    [Fact]
    public void A_failed_run_once_job_without_retries_is_left_to_the_next_leader() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var attempts = 0;
        var job = Once("migrations", _ =>
        {
            if (++attempts == 1)
                throw new InvalidOperationException("the job failed");
        }) with
        { Retry = JobRetry.Never };
        var first = await nodes.StartLeaderAsync("node-1", job);
        var second = nodes.Create("node-2", job);
        await second.StartAsync();
        await world.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(1, attempts);
        await first.StopAsync();
        await world.UntilAsync(() => attempts == 2, TimeSpan.FromSeconds(5), "the next leader tries again");
    });

    [Fact]
    public void A_periodic_job_keeps_its_period_across_a_leader_change() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var first = await nodes.StartLeaderAsync("node-1", Every("cache-warming", 60, nodes.RecordStart));
        var second = nodes.Create("node-2", Every("cache-warming", 60, nodes.RecordStart));
        await second.StartAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(90));
        Assert.Equal(2, nodes.StartTimes.Count);
        await first.StopAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(3, nodes.StartTimes.Count);
        Assert.InRange(nodes.StartTimes[2] - nodes.StartTimes[1], 60, 61);
    });

    [Fact]
    public void A_job_is_canceled_on_resignation_and_its_state_is_written_before_the_lease_is_released() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var canceledWhileTrusted = false;
            var node = await nodes.StartLeaderAsync("node-1", Every("cache-warming", 60, async (context, stopping) =>
            {
                try
                {
                    await Task.Delay(TimeSpan.FromHours(1), world.Clock, stopping);
                }
                catch (OperationCanceledException)
                {
                    canceledWhileTrusted = context.Leadership.IsTrusted;
                    throw;
                }

                return JobOutcome.Done;
            }));
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            await node.StopAsync();
            Assert.True(canceledWhileTrusted);
            Assert.Equal(
                "waiting",
                Assert.Single(await JobState.ReadAllAsync(nodes.Nodes.Store, Nodes.Election, default)).State);
        });

    [Fact]
    public void The_job_state_contains_the_durations_of_recent_runs_and_the_time_of_the_next_run() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var run = 0;
            await nodes.StartLeaderAsync(
                "node-1",
                Once("migrations", _ => { }),
                Every("cache-warming", 60, async (_, stopping) =>
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(++run), world.Clock, stopping);
                    return run % 7 == 0
                        ? throw new InvalidOperationException(new string('x', JobState.MaxErrorLength * 2))
                        : JobOutcome.Done;
                }) with
                { Retry = JobRetry.Never });
            await world.DelayAsync(TimeSpan.FromMinutes(20.5));
            var all = await JobState.ReadAllAsync(nodes.Nodes.Store, Nodes.Election, default);
            var (warming, migrations) = (all[0], all[1]);
            Assert.Equal((21, "failed"), (warming.Runs, warming.State));
            Assert.Equal(Enumerable.Range(2, JobState.DurationsKept).Select(ms => (double)ms), warming.DurationsMs);
            Assert.Equal(warming.LastRun + TimeSpan.FromMinutes(1), warming.NextRun);
            Assert.Equal(JobState.MaxErrorLength, warming.LastError!.Length);
            Assert.Single(migrations.DurationsMs);
            Assert.Null(migrations.NextRun);
        }, TimeSpan.FromHours(1));

    [Theory]
    [InlineData("""{"job":"a","schedule":"once"}""", "waiting")]
    [InlineData("""{"job":"a","schedule":"once","state":null,"durationsMs":null}""", "waiting")]
    [InlineData(
        """
        {"job":"a","schedule":"every 1s","state":"failed",
         "lastRun":"9999-12-31T23:59:59Z","nextRun":"0001-01-01T00:00:00Z"}
        """,
        "failed")]
    [InlineData("""{"job":"a","schedule":null}""", null)]
    [InlineData("""{"job":"a"}""", null)]
    [InlineData("[]", null)]
    [InlineData("null", null)]
    public void Job_state_written_by_other_nodes_is_validated_when_it_is_read(string json, string? state)
    {
        var read = JobState.FromJson(json);
        Assert.Equal((state, null, null), (read?.State, read?.LastRun, read?.NextRun));
        Assert.True(read is null or { DurationsMs.Count: 0, LastDurationMs: null });
    }

    [Fact]
    public void A_job_does_not_start_if_the_term_ended_while_its_state_was_being_written() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var (candidate, interceptor) = nodes.Nodes.New("node-1");
            var ran = false;
            var ledger = new StuckLedger(interceptor, world);
            AddJobs(candidate, [Once("migrations", _ => ran = true)], ledger: ledger);
            await candidate.UntilLeadingAsync();
            interceptor.Failure = new StoreUnavailableException("unavailable");
            await world.DelayAsync(Nodes.LeaseDuration);
            Assert.False(candidate.IsLeader);
            Assert.False(ran);
        });

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public void A_job_that_runs_once_needs_a_version(string? version) =>
        Assert.ThrowsAny<ArgumentException>(() => JobSchedule.Once(version!));

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void The_period_of_a_job_schedule_must_be_positive(int ticks) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => JobSchedule.Every(TimeSpan.FromTicks(ticks)));

    /// <summary>A ledger whose writes hang until they are canceled.</summary>
    private sealed class StuckLedger(ILedger ledger, SimulatedWorld world) : ILedger
    {
        public ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
            string election, string prefix, CancellationToken cancellationToken) =>
            ledger.ReadAsync(election, prefix, cancellationToken);

        public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
            await Task.Delay(Timeout.InfiniteTimeSpan, world.Clock, cancellationToken);

        public ValueTask AppendAsync(
            Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
            ledger.AppendAsync(term, log, entry, keep, cancellationToken);

        public ValueTask<IReadOnlyList<string>> ReadLogAsync(
            string election, string log, CancellationToken cancellationToken) =>
            ledger.ReadLogAsync(election, log, cancellationToken);
    }
}
