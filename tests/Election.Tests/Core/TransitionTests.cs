using System.Globalization;
using AspireElection.History;
using AspireElection.Jobs;
using AspireElection.Tests.Jobs;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Core;

/// <summary>Tests the history entry in which each leader records how its term started.</summary>
public sealed class TransitionTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_resignation_is_recorded_and_the_next_leader_measures_the_handover() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (first, second) = (New(world, nodes, "node-1", drain: TimeSpan.FromMilliseconds(300)), New(world, nodes, "node-2"));
        var before = await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
        await first.Candidate.ResignAsync();
        await world.UntilAsync(() => second.Candidate.IsLeader, Soon, "the second node leads");
        await world.PassAsync(Soon);

        var (began, passed) = await TwoAsync(nodes);
        Assert.Equal(("first", "node-1", 0L, null), (began.Reason, began.Node, began.PreviousTerm, began.LeaderlessMs));
        Assert.Equal(("resigned", "node-2", before.Token, "node-1"), (passed.Reason, passed.Node, passed.PreviousTerm, passed.PreviousNode));
        Assert.Equal(second.Candidate.Leadership!.Since, passed.At);
        Assert.Equal(["drain", "release", "grant", "first job"], passed.Steps.Select(s => s.Name));
        Assert.Equal(300, passed.Steps[0].Ms);
        Assert.InRange(passed.LeaderlessMs!.Value, 0, 5);
    });

    [Theory]
    [InlineData("stopped")]
    [InlineData("preempted")]
    public void The_transition_has_the_reason_that_the_previous_leader_recorded(string reason) => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (first, second) = (New(world, nodes, "node-1"), New(world, nodes, "node-2"));
        await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
        if (reason == "stopped")
            await first.Candidate.StopAsync();
        else
            second.Candidate.Priority = 7;
        await world.UntilAsync(() => second.Candidate.IsLeader, TimeSpan.FromMinutes(1), "the second node leads");
        await world.PassAsync(Soon);

        var (_, passed) = await TwoAsync(nodes);
        Assert.Equal((reason, "node-1"), (passed.Reason, passed.PreviousNode));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failover_records_how_long_the_leader_was_unresponsive_and_the_leaderless_time(bool isHeardLate) => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        // The handover note of an earlier leader must not be attributed to the unresponsive one.
        var earlier = New(world, nodes, "node-0");
        await earlier.Candidate.UntilLeadingAsync();
        await earlier.Candidate.StopAsync();
        var (first, second) = (New(world, nodes, "node-1"), New(world, nodes, "node-2"));
        if (isHeardLate)
        {
            var late = (Nodes.Lease / 5).ToTicksOf(world.Clock);
            second.Way.OnObserve = seen => seen.Where(s => s.Leader is not null).Select(s => s with { EndsAt = s.EndsAt + late });
            // Simulates Redis, whose grants carry no information about a term that expired.
            second.Way.OnAcquire = async acquire => await acquire() with { GivenBack = null };
        }

        await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
        first.Way.Away = new StoreUnavailableException("unavailable");
        await world.UntilAsync(() => second.Candidate.IsLeader, Nodes.Lease * 2, "the second node leads");
        await world.PassAsync(Soon);

        var passed = (await ReadAsync(nodes))[^1];
        Assert.Equal(("expired", "node-1"), (passed.Reason, passed.PreviousNode));
        Assert.Equal(["silence", "grant", "first job"], passed.Steps.Select(s => s.Name));
        // The old leader was cut off and may have worked until its trust window ended.
        Assert.Equal(Nodes.Trust.TotalMilliseconds, passed.Steps[0].Ms, 1.0);
        Assert.InRange(passed.LeaderlessMs!.Value, 1000, 1100);
        Assert.True(passed.IsAtLeast);
    });

    [Fact]
    public void The_logged_leaderless_time_does_not_depend_on_the_culture()
    {
        var original = CultureInfo.CurrentCulture;
        var decimalComma = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        decimalComma.NumberFormat.NumberDecimalSeparator = ",";
        CultureInfo.CurrentCulture = decimalComma;
        try
        {
            var transition = new Transition { Term = 1, Node = "node-1", At = default, LeaderlessMs = 1500, IsAtLeast = true, Steps = [new("silence", 2000)] };
            Assert.Equal("1.50 to 3.50 s", transition.GapInWords);
        }
        finally
        {
            CultureInfo.CurrentCulture = original;
        }
    }

    [Fact]
    public void The_successor_logs_one_warning_for_a_failover_and_none_for_a_handover() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        using var log = new KeptLog(LogLevel.Warning);
        var (first, second) = (New(world, nodes, "node-1", log: log), New(world, nodes, "node-2", log: log));
        await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
        await first.Candidate.ResignAsync();
        await world.UntilAsync(() => second.Candidate.IsLeader, Soon, "the second node leads");
        await world.PassAsync(Nodes.Lease * 2);
        Assert.Empty(log.Lines);

        second.Way.Away = new StoreUnavailableException("unavailable");
        await world.UntilAsync(() => first.Candidate.IsLeader, Nodes.Lease * 2, "the first node leads again");
        await world.PassAsync(Soon);
        Assert.Matches(
            $@"^node-2 fell silent; node-1 leads election 'jobs' now, with term {first.Candidate.Leadership!.Token}\. Nobody led for 1\.[0-9]+ to 1[0-9]\.[0-9]+ s$",
            Assert.Single(log.Lines));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_store_freeze_the_leaderless_time_is_measured_from_the_end_of_trust(bool leaderTells) => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (first, second) = (New(world, nodes, "node-1"), New(world, nodes, "node-2"));
        var away = new StoreUnavailableException("unavailable");
        var standsStill = false;
        // A frozen store applies pending requests when it resumes, after the caller has stopped waiting. That creates a
        // term in which no node ever led.
        second.Way.OnAcquire = async acquire =>
        {
            var grant = await acquire();
            return standsStill ? throw away : grant;
        };
        var before = await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
        first.Way.Away = away;
        standsStill = true;
        await world.PassAsync(Nodes.Lease * 1.7);
        standsStill = false;
        if (leaderTells)
            first.Way.Away = null;
        await world.UntilAsync(() => second.Candidate.IsLeader || first.Candidate.IsLeader, Nodes.Lease * 2, "a node leads");
        await world.PassAsync(Soon);

        var passed = (await ReadAsync(nodes))[^1];
        Assert.Equal(("expired", "node-1", before.Token), (passed.Reason, passed.PreviousNode, passed.PreviousTerm));
        Assert.Equal((passed.At - before.EndedAt!.Value).TotalMilliseconds, passed.LeaderlessMs!.Value, 10.0);
        Assert.InRange(passed.LeaderlessMs.Value, 5000, 40_000);
    });

    [Fact]
    public void A_node_that_never_saw_a_leader_reads_the_handover_note_of_the_previous_one() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var first = New(world, nodes, "node-1");
        var before = await first.Candidate.UntilLeadingAsync();
        await world.PassAsync(Soon);
        await first.Candidate.StopAsync();
        await world.PassAsync(TimeSpan.FromMinutes(3));
        var second = New(world, nodes, "node-2");
        await second.Candidate.UntilLeadingAsync();
        await world.PassAsync(Soon);

        var (_, passed) = await TwoAsync(nodes);
        Assert.Equal(("stopped", before.Token, "node-1"), (passed.Reason, passed.PreviousTerm, passed.PreviousNode));
        Assert.InRange(passed.LeaderlessMs!.Value, 180_000, 180_010);
    });

    [Fact]
    public void A_crashed_leader_that_no_node_observed_is_taken_from_the_history_with_an_unknown_gap() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var first = New(world, nodes, "node-1");
        var before = await first.Candidate.UntilLeadingAsync();
        await world.PassAsync(Soon);
        first.Way.Away = new StoreUnavailableException("unavailable");
        await world.PassAsync(Nodes.Lease * 3);
        var second = New(world, nodes, "node-2");
        await second.Candidate.UntilLeadingAsync();
        await world.PassAsync(Soon);

        var (_, passed) = await TwoAsync(nodes);
        Assert.Equal(("expired", before.Token, "node-1", null), (passed.Reason, passed.PreviousTerm, passed.PreviousNode, passed.LeaderlessMs));
    });

    [Fact]
    public void A_hanging_ledger_delays_neither_the_drain_nor_the_release() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (first, second) = (New(world, nodes, "node-1", hangs: true), New(world, nodes, "node-2"));
        var held = await first.Candidate.UntilLeadingAsync();
        await second.Candidate.StartAsync();
        await world.PassAsync(Nodes.Lease * 3);
        Assert.True(held.IsTrusted);
        var signal = world.Clock.Now;
        await first.Candidate.ResignAsync();
        await world.UntilAsync(() => second.Candidate.IsLeader, Soon, "the second node leads");
        Assert.InRange(TimeSpan.FromTicks(world.Clock.Now - signal), TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
        await world.PassAsync(Soon);
        // The first leader could write neither its transition nor its handover note, but its successor observed the
        // release of the lease.
        var passed = Assert.Single(await ReadAsync(nodes));
        Assert.Equal(("released", held.Token, "node-1"), (passed.Reason, passed.PreviousTerm, passed.PreviousNode));
    });

    [Fact]
    public void A_brief_store_outage_loses_no_history() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var first = New(world, nodes, "node-1");
        first.Way.OnAcquire = async acquire =>
        {
            var grant = await acquire();
            first.Way.Away = new StoreUnavailableException("unavailable");
            return grant;
        };
        await first.Candidate.UntilLeadingAsync();
        await world.PassAsync(Soon);
        Assert.Empty(await ReadAsync(nodes));
        first.Way.Away = null;
        await world.PassAsync(TimeSpan.FromSeconds(5));
        Assert.Equal("node-1", Assert.Single(await ReadAsync(nodes)).Node);
    });

    [Fact]
    public void The_history_is_bounded_and_lists_each_term_once() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var node = New(world, nodes, "node-1");
        await node.Candidate.StartAsync();
        for (var term = 0; term < Transition.Kept; term++)
        {
            await world.UntilAsync(() => node.Candidate.IsLeader, TimeSpan.FromMinutes(1), "the node leads");
            await world.PassAsync(TimeSpan.FromMilliseconds(10));
            await node.Candidate.ResignAsync();
        }

        await node.Candidate.StopAsync();
        Assert.Equal(Transition.Kept, (await nodes.Store.ReadLogAsync(Nodes.Election, Transition.Log, default)).Count);
        var all = await ReadAsync(nodes);
        Assert.InRange(all.Count, Transition.Kept / 2, Transition.Kept);
        Assert.All(all.Zip(all.Skip(1)), pair => Assert.Equal((pair.First.Term, "resigned"), (pair.Second.PreviousTerm, pair.Second.Reason)));
    }, TimeSpan.FromHours(10));

    private static async Task<Leadership> LeadAndFollowAsync(SimulatedWorld world, Candidate leader, Candidate follower)
    {
        var held = await leader.UntilLeadingAsync();
        await follower.StartAsync();
        await world.PassAsync(Soon);
        return held;
    }

    private static async Task<(Transition First, Transition Second)> TwoAsync(Nodes nodes)
    {
        var all = await ReadAsync(nodes);
        Assert.Equal(2, all.Count);
        return (all[0], all[1]);
    }

    private static Task<IReadOnlyList<Transition>> ReadAsync(Nodes nodes) => Transition.ReadAllAsync(nodes.Store, Nodes.Election, default);

    /// <summary>Creates a node that is wired as the host would wire it, with a job that is due immediately.</summary>
    private static (Candidate Candidate, InterceptedStore Way) New(
        SimulatedWorld world, Nodes nodes, string nodeId, TimeSpan drain = default, bool hangs = false, ILogger? log = null)
    {
        var (candidate, way) = nodes.New(nodeId, o => o.WhileLeading.Add(async held =>
        {
            await SimulatedWorld.CancelledAsync(held.Resigning);
            await world.PassAsync(drain);
        }));
        var times = LeadershipTimes.From(new ElectionOptions { LeaseDuration = Nodes.Lease });
        ILedger ledger = hangs ? new HangingLedger() : way;
        var recorder = new TransitionRecorder(ledger, times, world.Clock, world.Threads, new SemaphoreSlim(8), log ?? NullLogger.Instance) { TellsOfJobs = true };
        candidate.AddWork(recorder.BeginAsync);
        var job = new JobRun(JobNodes.Every("cache-warming", 1, () => { }), way, candidate.Telemetry, world.Clock, world.Threads, NullLogger.Instance);
        candidate.AddWork(new LeaderJobs([job], way, world.Clock, Soon, NullLogger.Instance) { Begins = recorder.JobsBegin }.RunAsync);
        return (candidate, way);
    }

    /// <summary>A ledger whose calls never complete, even when they are canceled.</summary>
    private sealed class HangingLedger : ILedger
    {
        public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(string election, string prefix, CancellationToken cancellationToken) =>
            await new TaskCompletionSource<IReadOnlyDictionary<string, string>>().Task;

        public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
            await new TaskCompletionSource().Task;

        public async ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
            await new TaskCompletionSource().Task;

        public async ValueTask<IReadOnlyList<string>> ReadLogAsync(string election, string log, CancellationToken cancellationToken) =>
            await new TaskCompletionSource<IReadOnlyList<string>>().Task;
    }
}
