using AspireElection.Jobs;
using AspireElection.Tests.Simulation;
using static AspireElection.Tests.Jobs.JobNodes;

namespace AspireElection.Tests.Jobs;

/// <summary>
/// Tests job runs that are interrupted by the loss of their leader, and job results that cannot be written immediately.
/// </summary>
public sealed class InterruptedJobsTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_leader_immediately_repeats_an_interrupted_job_run(bool killed) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var job = Every("job", 3600, nodes.RunFor(TimeSpan.FromMinutes(1)));
            var (first, interceptor) = nodes.CreateIntercepted("node-1", world.Clock, job);
            var second = nodes.Create("node-2", job);
            await first.UntilLeadingAsync();
            await second.StartAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(5));
            if (killed)
                interceptor.Failure = new StoreUnavailableException("killed");
            else
                _ = first.StopAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromMinutes(1), "the second node leads");
            var takeoverAt = world.Clock.Now;
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(2, nodes.StartTimes.Count);
            Assert.InRange(nodes.StartTimes[1] - TimeSpan.FromTicks(takeoverAt).TotalSeconds, -0.1, 1);
            await world.DelayAsync(TimeSpan.FromMinutes(10));
            var state = await nodes.StateAsync();
            Assert.Equal((1L, 0, "waiting"), (state.Runs, state.Interrupted, state.State));
            Assert.Equal(
                [("interrupted", "node-1"), ("done", "node-2")], state.LastRuns.Select(r => (r.Outcome, r.Node)));
            Assert.Equal(2, nodes.StartTimes.Count);
        }, Hour);

    /// <summary>
    /// Uses job state as the library's first release wrote it, without fields for interrupted runs and without a run
    /// history.
    /// </summary>
    [Theory]
    [InlineData("running", 0)]
    [InlineData("waiting", 3600 - 600)]
    public void A_job_run_by_an_older_release_is_repeated_only_if_its_worker_was_killed_during_the_run(
        string storedState, int delaySeconds) => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var (old, _) = await nodes.Nodes.LeaderAsync("old");
        var term = old.Leadership!.Term;
        var started = world.Clock.GetUtcNow();
        await nodes.Nodes.Store.WriteAsync(term, "jobs/job", $$"""
            {"job":"job","schedule":"every 3600s","state":"{{storedState}}","lastRun":"{{started:O}}",
             "lastDurationMs":1,"durationsMs":[1],
             "nextRun":"{{started.AddHours(1):O}}","lastTerm":{{term.Token}},"lastNode":"old",
             "lastError":null,"runs":7,"progress":null,"doneVersion":null}
            """, default);
        await nodes.Nodes.Store.WriteAsync(
            term,
            "jobs/job/runs",
            """[{"started":"2026-01-01T00:00:00Z","node":"new","term":1,"outcome":"done"}]""",
            default);
        await world.DelayAsync(TimeSpan.FromMinutes(10));
        await old.StopAsync();

        DateTimeOffset? startedAt = null;
        var node = nodes.Create("new", Every("job", 3600, () => startedAt = world.Clock.GetUtcNow()));
        var leadingSince = (await node.UntilLeadingAsync()).Since;
        await world.UntilAsync(() => startedAt is not null, Hour, "the job runs", step: TimeSpan.FromSeconds(1));
        Assert.InRange((startedAt!.Value - leadingSince).TotalSeconds, delaySeconds - 1, delaySeconds + 1);
        await world.DelayAsync(TimeSpan.FromSeconds(1));
        var state = await nodes.StateAsync();
        Assert.Equal(8, state.Runs);
        Assert.Equal(
            storedState == "running" ? ["new", "old", "new"] : ["new", "new"], state.LastRuns.Select(r => r.Node));
    }, Hour * 2);

    [Fact]
    public void A_completed_periodic_job_run_is_not_repeated_when_its_start_is_recorded_after_its_result() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var (term, started) =
                (new Term(Nodes.Election, new CandidateId("old", "gone"), 1), world.Clock.GetUtcNow());
            var start = new JobState
            {
                Job = "job",
                Schedule = "every 3600s",
                State = "running",
                LastRun = started,
                NextRun = started + Hour,
                LastTerm = 1,
                LastNode = "old",
            };
            await nodes.Nodes.Store.WriteAsync(
                term,
                "jobs/job/runs",
                PastRun.ToJson([new PastRun { Started = started, Node = "old", Term = 1, Outcome = "done" }]),
                default);
            await nodes.Nodes.Store.WriteAsync(term, "jobs/job", start.ToJson(), default);

            await nodes.StartLeaderAsync("node-1", Every("job", 3600, nodes.RecordStart));
            await world.DelayAsync(Hour * 1.5);

            Assert.Equal([3600], nodes.StartTimes.Select(at => Math.Round(at)));
        }, Hour * 2);

    [Fact]
    public void After_three_crashes_a_job_waits_longer_each_time() =>
        AssertDelays(isKilled: true, [0, 0, 0, 1, 1, 4, 4, 16]);

    [Fact]
    public void Planned_handovers_never_delay_an_interrupted_job() => AssertDelays(isKilled: false, [0, 0, 0, 0, 0]);

    [Fact]
    public void A_job_result_is_written_when_the_store_becomes_available_again() => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        InterceptedStore? interceptor = null;
        var (node, created) = nodes.CreateIntercepted(
            "node-1",
            world.Clock,
            Once("job", _ => interceptor!.Failure = new StoreUnavailableException("unavailable")));
        interceptor = created;
        await node.UntilLeadingAsync();
        await world.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal("running", (await nodes.StateAsync()).State);
        interceptor.Failure = null;
        await world.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(("done", 1L), (await nodes.StateAsync()) is var state ? (state.State, state.Runs) : default);
        Assert.True(node.IsLeader);
    });

    [Fact]
    public void A_frequent_job_keeps_running_during_a_store_outage_and_every_run_is_counted() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new JobNodes(world);
            var runs = 0;
            var (node, interceptor) = nodes.CreateIntercepted("node-1", world.Clock, Every("job", 1, () => runs++));
            await node.UntilLeadingAsync();
            await world.DelayAsync(TimeSpan.FromSeconds(3.5));
            interceptor.Failure = new StoreUnavailableException("unavailable");
            await world.DelayAsync(TimeSpan.FromSeconds(4));
            interceptor.Failure = null;
            await world.DelayAsync(TimeSpan.FromSeconds(2));
            Assert.Equal(10, runs);
            Assert.Equal(10, (await nodes.StateAsync()).Runs);
        });

    private static void AssertDelays(bool isKilled, double[] seconds) => SimulatedWorld.Run(async world =>
    {
        var nodes = new JobNodes(world);
        var job = Every("job", 1, nodes.RunFor(Hour));
        var delays = new List<double>();
        for (var i = 1; i <= seconds.Length; i++)
        {
            var (node, store) = nodes.CreateIntercepted($"node-{i}", world.Clock, job);
            var leadingSince = (await node.UntilLeadingAsync()).Since;
            await world.UntilAsync(() => nodes.StartTimes.Count == i, TimeSpan.FromMinutes(1), $"run {i}");
            delays.Add(Math.Round((world.Clock.GetUtcNow() - leadingSince).TotalSeconds));
            store.Failure = isKilled ? new StoreUnavailableException("killed") : null;
            await node.StopAsync();
        }

        Assert.Equal(seconds, delays);
    }, Hour);
}
