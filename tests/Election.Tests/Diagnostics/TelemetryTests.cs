using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Telemetry;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests the spans and metrics of a leadership, from the campaign to the end of the term.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class TelemetryTests
{
    [Fact]
    public void Duration_histogram_buckets_start_at_one_millisecond()
    {
        var boundaries = new Dictionary<string, double>();
        using var meters = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter.Name == ElectionTelemetry.Name &&
                    instrument is Histogram<double> { Advice.HistogramBucketBoundaries: { } b } histogram)
                    boundaries[histogram.Name] = b[0];
            },
        };
        System.Runtime.CompilerServices.RuntimeHelpers.RunClassConstructor(typeof(ElectionTelemetry).TypeHandle);
        meters.Start();
        Assert.Equal(5, boundaries.Count);
        Assert.All(boundaries.Values, first => Assert.Equal(0.001, first));
    }

    /// <summary>
    /// If a detached task inherited its caller's span, that span would be the parent of everything that the background
    /// loops do for days.
    /// </summary>
    [Fact]
    public async Task A_detached_task_does_not_inherit_the_span_of_its_caller()
    {
        using var activities = Spans.Listen(_ => { }, "starter");
        using var source = new ActivitySource("starter");
        using var span = source.StartActivity("start-up");
        Assert.NotNull(span);
        var seen = new TaskCompletionSource<(Activity? Before, Activity? After)>();
        _ = Timing.DetachedTask.Start(async () =>
        {
            var before = Activity.Current;
            await Task.Yield();
            seen.SetResult((before, Activity.Current));
        });
        Assert.Same(span, Activity.Current);
        Assert.Equal((null, null), await seen.Task);
    }

    [Fact]
    public void A_leadership_reports_its_spans_and_measurements() => SimulatedWorld.Run(async world =>
    {
        // Other tests run elections concurrently in this process, so only this node's telemetry is considered.
        const string node = "telemetry-node";
        var measured = new ConcurrentDictionary<string, string>();
        var all = new ConcurrentBag<Activity>();
        using var meters = Metrics.Listen((name, _, tags) =>
        {
            if (tags.GetValueOrDefault("election.node.id") is node)
                measured[name] = $"{tags["election.name"]} {tags["election.store"]} {node}";
        });
        using var activities = Spans.Listen(all.Add, ElectionTelemetry.Name);

        var (candidate, _) = await new Nodes(world).LeaderAsync(node);
        await world.DelayAsync(TimeSpan.FromSeconds(10));
        meters.RecordObservableInstruments();
        await candidate.ResignAsync();
        await candidate.StopAsync();

        foreach (var name in new[]
        {
            "election.is_leader",
            "election.term",
            "election.transitions",
            "election.campaign.duration",
            "election.renewal.duration",
            "election.leadership.duration", "election.lease.remaining", "election.members",
        })
        {
            Assert.True(measured.ContainsKey(name), $"{name} was not measured");
        }

        Assert.Equal("jobs memory telemetry-node", measured["election.term"]);
        Assert.Equal(
            new HashSet<string> { "campaign", "hand-over" },
            all.Where(s => s.GetTagItem("election.node.id") is node).Select(s => s.DisplayName).ToHashSet());
    });

    [Theory]
    [InlineData("AspireElection", 100, false, null)]
    [InlineData("AspireElection", 700, false, ActivityStatusCode.Unset)]
    [InlineData("AspireElection", 0, true, ActivityStatusCode.Error)]
    [InlineData("AspireElection.Renewals", 100, false, ActivityStatusCode.Unset)]
    public void Only_a_slow_or_failed_renewal_is_traced_unless_all_are_requested(
        string source, int milliseconds, bool fails, ActivityStatusCode? expected) => SimulatedWorld.Run(async world =>
    {
        var all = new ConcurrentBag<Activity>();
        using var activities = Spans.Listen(all.Add, source);
        var (_, store) = await new Nodes(world).LeaderAsync("renewing");
        store.OnRenew = async (renew, _) =>
        {
            await world.DelayAsync(TimeSpan.FromMilliseconds(milliseconds));
            return fails ? throw new StoreUnavailableException("Down.") : await renew();
        };

        await world.DelayAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(
            expected,
            all.FirstOrDefault(s => s.DisplayName == "renew" && s.Tags.Any(tag => tag.Value == "renewing"))?.Status);
    });

    [Fact]
    public void The_gauges_of_a_leader_that_has_stopped_report_zero() => SimulatedWorld.Run(async world =>
    {
        var last = new ConcurrentDictionary<string, double>();
        using var meters = Metrics.Listen((name, value, tags) =>
        {
            if (tags.ContainsValue("ending"))
                last[name] = value;
        });
        var (leader, _) = await new Nodes(world).LeaderAsync("ending");
        meters.RecordObservableInstruments();
        Assert.Equal(1, last["election.is_leader"]);

        await leader.StopAsync();
        meters.RecordObservableInstruments();

        Assert.Equal((0, 0), (last["election.is_leader"], last["election.term"]));
    });

    [Fact]
    public void A_handover_is_a_single_trace_to_which_only_the_first_job_links() =>
        SimulatedWorld.Run(async world =>
        {
            var all = new ConcurrentBag<Activity>();
            using var activities = Spans.Listen(all.Add, ElectionTelemetry.Name);
            var nodes = new Nodes(world);
            var (first, _) = await nodes.LeaderAsync("trace-1");
            var (second, _) = await nodes.StartAsync("trace-2");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            await first.ResignAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromSeconds(1), "the second node leads");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
            foreach (var job in new[] { "first", "second" })
                second.Telemetry.StartJob(job, second.Leadership!.Token)!.Dispose();

            var spans = all.Where(s => s.GetTagItem("election.node.id") is "trace-1" or "trace-2").ToList();
            var trace = Assert.Single(spans, s => s.DisplayName == "hand-over").TraceId;
            Assert.Equal(
                ["campaign of trace-2", "hand-over of trace-1"],
                spans.Where(s => s.TraceId == trace)
                    .Select(s => $"{s.DisplayName} of {s.GetTagItem("election.node.id")}")
                    .Order());
            Assert.All(spans.Where(s => s.TraceId == trace), s => Assert.Equal(default, s.ParentSpanId));
            var linked = Assert.Single(spans, s => s.Links.Any());
            Assert.Equal(("job first", trace), (linked.DisplayName, linked.Links.Single().Context.TraceId));
        });

    [Theory]
    [InlineData("election.is_leader")]
    [InlineData("election.term")]
    [InlineData("election.members")]
    [InlineData("election.lease.remaining")]
    public void A_gauge_whose_sum_misleads_says_so_in_its_description(string name)
    {
        var descriptions = new ConcurrentDictionary<string, string?>();
        using var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, _) => descriptions[instrument.Name] = instrument.Description;
        System.Runtime.CompilerServices.RuntimeHelpers.RunClassConstructor(typeof(ElectionTelemetry).TypeHandle);

        meters.Start();

        Assert.Contains("not as a sum", descriptions[name], StringComparison.Ordinal);
    }

    /// <summary>Summing a metric over all nodes must yield the correct value for the election.</summary>
    [Fact]
    public void Only_the_leader_reports_the_term_and_the_summed_time_as_leader_matches_elapsed_time() =>
        SimulatedWorld.Run(async world =>
        {
            var measured = new ConcurrentDictionary<string, double>();
            using var meters = Metrics.Listen((name, value, tags) =>
            {
                if (tags.ContainsValue("sum-1") || tags.ContainsValue("sum-2"))
                    measured.AddOrUpdate(name, value, (_, sum) => sum + value);
            });
            var nodes = new Nodes(world);
            var (first, _) = await nodes.LeaderAsync("sum-1");
            var (second, _) = await nodes.StartAsync("sum-2");
            await world.DelayAsync(TimeSpan.FromSeconds(30));
            await first.ResignAsync();
            await world.UntilAsync(() => second.IsLeader, TimeSpan.FromSeconds(1), "the second node leads");
            await world.DelayAsync(TimeSpan.FromSeconds(30));

            measured.Clear();
            meters.RecordObservableInstruments();
            Assert.Equal(second.Leadership!.Token, measured["election.term"]);
            Assert.Equal(1, measured["election.is_leader"]);
            Assert.InRange(measured["election.led"], 59, 61);
        });

    [Fact]
    public void The_rejected_stale_write_metric_is_tagged_with_the_election_its_store_and_the_write_target() =>
        SimulatedWorld.Run(async world =>
        {
            const string node = "telemetry-of-refusals";
            var reported = new List<string>();
            using var meters = Metrics.Listen((name, _, tags) =>
            {
                if (name == "election.stale_writes.refused" && tags["election.node.id"] is node)
                    reported.Add(
                        $"{tags["election.name"]} {tags.GetValueOrDefault("election.store") ?? "-"} " +
                        $"{tags["election.sink"]}");
            });
            var (candidate, _) = await new Nodes(world).LeaderAsync(node);
            var term = candidate.Leadership!.Term;
            ElectionTelemetry.StaleWriteRefused(term, "redis");
            await candidate.StopAsync();
            ElectionTelemetry.StaleWriteRefused(term, "redis");
            Assert.Equal(["jobs memory redis", "jobs - redis"], reported);
        });

    [Fact]
    public void With_ElectionAttributes_disabled_elections_share_one_metric_series_per_store() =>
        SimulatedWorld.Run(async world =>
        {
            const string node = "telemetry-of-many";
            var measured = new Dictionary<string, List<double>>();
            using var meters = Metrics.Listen((name, value, tags) =>
            {
                if (tags.GetValueOrDefault("election.node.id") is not node)
                    return;
                Assert.DoesNotContain("election.name", tags.Keys);
                if (!measured.TryGetValue(name, out var values))
                    measured[name] = values = [];
                values.Add(value);
            });
            var store = new Nodes(world).Store;
            foreach (var election in new[] { "many-1", "many-2", "many-3" })
            {
                var options =
                    new ElectionOptions
                    {
                        NodeId = node,
                        LeaseDuration = Nodes.LeaseDuration,
                        ElectionAttributes = false,
                    };
                await world.CreateCandidate(election, store, options, null, new Random(1)).UntilLeadingAsync();
            }

            await world.DelayAsync(TimeSpan.FromSeconds(4));
            meters.RecordObservableInstruments();
            Assert.Equal(3, Assert.Single(measured["election.is_leader"]));
            Assert.Equal(3, Assert.Single(measured["election.members"]));
            Assert.Single(measured["election.term"]);
            Assert.InRange(Assert.Single(measured["election.lease.remaining"]), 1, 10);
            Assert.Contains("election.renewal.duration", measured.Keys);
        });
}
