using System.Globalization;
using AspireElection.Dashboard.Timeline;
using AspireElection.History;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Jobs;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Core;

/// <summary>Tests the history entry in which each leader records how its term started.</summary>
public sealed class TransitionTests
{
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_resignation_is_recorded_and_the_next_leader_measures_the_handover() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (first, second) = (
                CreateNode(world, nodes, "node-1", drain: TimeSpan.FromMilliseconds(300)),
                CreateNode(world, nodes, "node-2"));
            var before = await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
            await first.Candidate.ResignAsync();
            await world.UntilAsync(() => second.Candidate.IsLeader, ShortWait, "the second node leads");
            await world.DelayAsync(ShortWait);

            var (initial, transition) = await ReadTwoTransitionsAsync(nodes);
            Assert.Equal(
                ("first", "node-1", 0L, null),
                (initial.Reason, initial.Node, initial.PreviousTerm, initial.LeaderlessMs));
            Assert.Equal(
                ("resigned", "node-2", before.Token, "node-1"),
                (transition.Reason, transition.Node, transition.PreviousTerm, transition.PreviousNode));
            Assert.Equal(second.Candidate.Leadership!.Since, transition.At);
            Assert.Equal(["drain", "release", "grant", "first job"], transition.Steps.Select(s => s.Name));
            Assert.Equal(300, transition.Steps[0].Ms);
            Assert.InRange(transition.LeaderlessMs!.Value, 0, 5);
        });

    [Theory]
    [InlineData("stopped")]
    [InlineData("preempted")]
    public void A_leadership_transition_has_the_reason_that_the_previous_leader_recorded_for_ending_its_term(
        string reason) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (first, second) = (CreateNode(world, nodes, "node-1"), CreateNode(world, nodes, "node-2"));
            await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
            if (reason == "stopped")
                await first.Candidate.StopAsync();
            else
                second.Candidate.Priority = 7;
            await world.UntilAsync(() => second.Candidate.IsLeader, TimeSpan.FromMinutes(1), "the second node leads");
            await world.DelayAsync(ShortWait);

            var (_, transition) = await ReadTwoTransitionsAsync(nodes);
            Assert.Equal((reason, "node-1"), (transition.Reason, transition.PreviousNode));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failover_records_how_long_the_leader_was_unresponsive_and_the_leaderless_time(bool isObservedLate) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            // The handover note that an earlier leader wrote to the ledger must not be attributed to the leader that
            // later becomes unresponsive.
            var earlier = CreateNode(world, nodes, "node-0");
            await earlier.Candidate.UntilLeadingAsync();
            await earlier.Candidate.StopAsync();
            var (first, second) = (CreateNode(world, nodes, "node-1"), CreateNode(world, nodes, "node-2"));
            if (isObservedLate)
            {
                var delay = (Nodes.LeaseDuration / 5).ToTicksOf(world.Clock);
                second.Interceptor.OnObserve =
                    seen => seen.Where(s => s.Leader is not null).Select(s => s with { EndsAt = s.EndsAt + delay });
                // Simulates Redis, whose grants carry no information about a term that expired.
                second.Interceptor.OnAcquire = async acquire => await acquire() with { PreviousTermReleased = null };
            }

            await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
            first.Interceptor.Failure = new StoreUnavailableException("unavailable");
            await world.UntilAsync(() => second.Candidate.IsLeader, Nodes.LeaseDuration * 2, "the second node leads");
            await world.DelayAsync(ShortWait);

            var transition = (await ReadAsync(nodes))[^1];
            Assert.Equal(("expired", "node-1"), (transition.Reason, transition.PreviousNode));
            Assert.Equal(["silence", "grant", "first job"], transition.Steps.Select(s => s.Name));
            // The old leader was cut off and may have worked until its trust window ended.
            Assert.Equal(Nodes.TrustWindow.TotalMilliseconds, transition.Steps[0].Ms, 1.0);
            Assert.InRange(transition.LeaderlessMs!.Value, 1000, 1100);
            Assert.True(transition.IsAtLeast);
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
            var transition = new Transition
            {
                Term = 1,
                Node = "node-1",
                At = default,
                LeaderlessMs = 1500,
                IsAtLeast = true,
                Steps = [new("silence", 2000)],
            };
            Assert.Equal("1.5 s to 3.5 s", GapText.ForLog(transition));
        }
        finally
        {
            CultureInfo.CurrentCulture = original;
        }
    }

    [Fact]
    public void The_successor_logs_one_warning_for_a_failover_and_none_for_a_handover() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            using var log = new CapturingLogger(LogLevel.Warning);
            var (first, second) =
                (CreateNode(world, nodes, "node-1", log: log), CreateNode(world, nodes, "node-2", log: log));
            await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
            await first.Candidate.ResignAsync();
            await world.UntilAsync(() => second.Candidate.IsLeader, ShortWait, "the second node leads");
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            Assert.Empty(log.Lines);

            second.Interceptor.Failure = new StoreUnavailableException("unavailable");
            await world.UntilAsync(
                () => first.Candidate.IsLeader, Nodes.LeaseDuration * 2, "the first node leads again");
            await world.DelayAsync(ShortWait);
            Assert.Matches(
                "^Election 'jobs': the previous leader node-2 stopped renewing its lease; " +
                $@"node-1 acquired a new lease with term {first.Candidate.Leadership!.Token}\. " +
                @"There was no leader for 1\.[0-9]+ s to 1[0-9]\.[0-9]+ s$",
                Assert.Single(log.Lines));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_store_freeze_the_leaderless_time_is_measured_from_the_end_of_the_trust_window(
        bool leaderRecovers) =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var (first, second) = (CreateNode(world, nodes, "node-1"), CreateNode(world, nodes, "node-2"));
            var unavailable = new StoreUnavailableException("unavailable");
            var isFrozen = false;
            // A frozen store applies pending acquire requests when it resumes, after the caller has stopped waiting.
            // That creates a term in which no node ever led.
            second.Interceptor.OnAcquire = async acquire =>
            {
                var grant = await acquire();
                return isFrozen ? throw unavailable : grant;
            };
            var before = await LeadAndFollowAsync(world, first.Candidate, second.Candidate);
            first.Interceptor.Failure = unavailable;
            isFrozen = true;
            await world.DelayAsync(Nodes.LeaseDuration * 1.7);
            isFrozen = false;
            if (leaderRecovers)
                first.Interceptor.Failure = null;
            await world.UntilAsync(
                () => second.Candidate.IsLeader || first.Candidate.IsLeader, Nodes.LeaseDuration * 2, "a node leads");
            await world.DelayAsync(ShortWait);

            var transition = (await ReadAsync(nodes))[^1];
            Assert.Equal(
                ("expired", "node-1", before.Token),
                (transition.Reason, transition.PreviousNode, transition.PreviousTerm));
            Assert.Equal(
                (transition.At - before.EndedAt!.Value).TotalMilliseconds, transition.LeaderlessMs!.Value, 10.0);
            Assert.InRange(transition.LeaderlessMs.Value, 5000, 40_000);
            Assert.Equal("node-1 lost its lease during a store outage", TransitionText.DescribeEnding(transition));
        });

    [Fact]
    public void A_new_leader_that_never_saw_its_predecessor_reads_the_handover_reason_from_the_ledger() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var first = CreateNode(world, nodes, "node-1");
            var before = await first.Candidate.UntilLeadingAsync();
            await world.DelayAsync(ShortWait);
            await first.Candidate.StopAsync();
            await world.DelayAsync(TimeSpan.FromMinutes(3));
            var second = CreateNode(world, nodes, "node-2");
            await second.Candidate.UntilLeadingAsync();
            await world.DelayAsync(ShortWait);

            var (_, transition) = await ReadTwoTransitionsAsync(nodes);
            Assert.Equal(
                ("stopped", before.Token, "node-1"),
                (transition.Reason, transition.PreviousTerm, transition.PreviousNode));
            Assert.InRange(transition.LeaderlessMs!.Value, 180_000, 180_010);
        });

    [Fact]
    public void An_unobserved_crashed_leader_is_found_in_the_history_and_the_leaderless_time_is_unknown() =>
        SimulatedWorld.Run(async world =>
        {
            var nodes = new Nodes(world);
            var first = CreateNode(world, nodes, "node-1");
            var before = await first.Candidate.UntilLeadingAsync();
            await world.DelayAsync(ShortWait);
            first.Interceptor.Failure = new StoreUnavailableException("unavailable");
            await world.DelayAsync(Nodes.LeaseDuration * 3);
            var second = CreateNode(world, nodes, "node-2");
            await second.Candidate.UntilLeadingAsync();
            await world.DelayAsync(ShortWait);

            var (_, transition) = await ReadTwoTransitionsAsync(nodes);
            Assert.Equal(
                ("expired", before.Token, "node-1", null),
                (transition.Reason, transition.PreviousTerm, transition.PreviousNode, transition.LeaderlessMs));
        });

    [Fact]
    public void A_hanging_ledger_delays_neither_the_drain_nor_the_release() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var (first, second) =
            (CreateNode(world, nodes, "node-1", ledgerHangs: true), CreateNode(world, nodes, "node-2"));
        var held = await first.Candidate.UntilLeadingAsync();
        await second.Candidate.StartAsync();
        await world.DelayAsync(Nodes.LeaseDuration * 3);
        Assert.True(held.IsTrusted);
        var signal = world.Clock.Now;
        await first.Candidate.ResignAsync();
        await world.UntilAsync(() => second.Candidate.IsLeader, ShortWait, "the second node leads");
        Assert.InRange(TimeSpan.FromTicks(world.Clock.Now - signal), TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
        await world.DelayAsync(ShortWait);
        // The first leader could write neither its history entry nor its handover note to the ledger, but its successor
        // observed the release of the lease.
        var transition = Assert.Single(await ReadAsync(nodes));
        Assert.Equal(
            ("released", held.Token, "node-1"), (transition.Reason, transition.PreviousTerm, transition.PreviousNode));
    });

    [Fact]
    public void A_brief_store_outage_loses_no_leadership_history() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var first = CreateNode(world, nodes, "node-1");
        first.Interceptor.OnAcquire = async acquire =>
        {
            var grant = await acquire();
            first.Interceptor.Failure = new StoreUnavailableException("unavailable");
            return grant;
        };
        await first.Candidate.UntilLeadingAsync();
        await world.DelayAsync(ShortWait);
        Assert.Empty(await ReadAsync(nodes));
        first.Interceptor.Failure = null;
        await world.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Equal("node-1", Assert.Single(await ReadAsync(nodes)).Node);
    });

    [Fact]
    public void The_leadership_history_is_bounded_and_lists_each_term_once() => SimulatedWorld.Run(async world =>
    {
        var nodes = new Nodes(world);
        var node = CreateNode(world, nodes, "node-1");
        await node.Candidate.StartAsync();
        for (var term = 0; term < Transition.Kept; term++)
        {
            await world.UntilAsync(() => node.Candidate.IsLeader, TimeSpan.FromMinutes(1), "the node leads");
            await world.DelayAsync(TimeSpan.FromMilliseconds(10));
            await node.Candidate.ResignAsync();
        }

        await node.Candidate.StopAsync();
        Assert.Equal(Transition.Kept, (await nodes.Store.ReadLogAsync(Nodes.Election, Transition.Log, default)).Count);
        var all = await ReadAsync(nodes);
        Assert.InRange(all.Count, Transition.Kept / 2, Transition.Kept);
        Assert.All(all.Zip(all.Skip(1)), pair =>
            Assert.Equal((pair.First.Term, "resigned"), (pair.Second.PreviousTerm, pair.Second.Reason)));
    }, TimeSpan.FromHours(10));

    private static async Task<Leadership> LeadAndFollowAsync(SimulatedWorld world, Candidate leader, Candidate follower)
    {
        var held = await leader.UntilLeadingAsync();
        await follower.StartAsync();
        await world.DelayAsync(ShortWait);
        return held;
    }

    private static async Task<(Transition First, Transition Second)> ReadTwoTransitionsAsync(Nodes nodes)
    {
        var all = await ReadAsync(nodes);
        Assert.Equal(2, all.Count);
        return (all[0], all[1]);
    }

    private static Task<IReadOnlyList<Transition>> ReadAsync(Nodes nodes) =>
        Transition.ReadAllAsync(nodes.Store, Nodes.Election, default);

    /// <summary>Creates a node that is wired as the host would wire it, with a job that is due immediately.</summary>
    private static (Candidate Candidate, InterceptedStore Interceptor) CreateNode(
        SimulatedWorld world,
        Nodes nodes,
        string nodeId,
        TimeSpan drain = default,
        bool ledgerHangs = false,
        ILogger? log = null)
    {
        var (candidate, interceptor) = nodes.New(nodeId, o => o.WhileLeading.Add(async held =>
        {
            await SimulatedWorld.CancelledAsync(held.Resigning);
            await world.DelayAsync(drain);
        }));
        var times = ElectionDurations.From(new ElectionOptions { LeaseDuration = Nodes.LeaseDuration });
        ILedger ledger = ledgerHangs ? new HangingLedger() : interceptor;
        var recorder = new TransitionRecorder(
            ledger,
            times,
            world.Clock,
            world.Threads,
            new SemaphoreSlim(8),
            log ?? NullLogger.Instance)
        { IsNotifiedOfJobs = true };
        candidate.AddWork(recorder.StartAsync);
        JobNodes.AddJobs(candidate, [JobNodes.Every("cache-warming", 1, () => { })], onPlanned: recorder.OnJobsStarted);
        return (candidate, interceptor);
    }

    /// <summary>A ledger whose calls never complete, even when they are canceled.</summary>
    private sealed class HangingLedger : ILedger
    {
        public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
            string election, string prefix, CancellationToken cancellationToken) =>
            await new TaskCompletionSource<IReadOnlyDictionary<string, string>>().Task;

        public async ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
            await new TaskCompletionSource().Task;

        public async ValueTask AppendAsync(
            Term term, string log, string entry, int keep, CancellationToken cancellationToken) =>
            await new TaskCompletionSource().Task;

        public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
            string election, string log, CancellationToken cancellationToken) =>
            await new TaskCompletionSource<IReadOnlyList<string>>().Task;
    }
}
