using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace AspireElection.Tests.Diagnostics;

[Collection(ProcessWideListeners.Name)]
public sealed class DefaultDiagnosticsTests : SimulatedHostTests
{
    [Theory]
    [InlineData("WarmUp=false", true, true)]
    [InlineData("DisableMetrics=true", false, true)]
    [InlineData("shop:DisableTracing=true", true, false)]
    public async Task A_plain_worker_exports_metrics_and_traces_unless_they_are_disabled(
        string setting, bool hasMetrics, bool hasTraces)
    {
        var (metrics, spans) = (new MetricNames(), new SpanNames());
        await using var replica = await ConfiguredReplica.Create(
            election => election.Services.AddOpenTelemetry()
                .WithMetrics(builder => builder.AddReader(new BaseExportingMetricReader(metrics)))
                .WithTracing(builder => builder.AddProcessor(spans)),
            setting).LeadAsync();

        await replica.Node.ResignAsync();
        replica.Host.Services.GetRequiredService<MeterProvider>().ForceFlush();

        Assert.Equal(
            (hasMetrics, hasTraces), (metrics.Names.Contains("election.is_leader"), spans.Names.Contains("hand-over")));
    }

    [Fact]
    public async Task Migrations_that_run_before_the_host_starts_are_traced_and_counted()
    {
        var (metrics, spans) = (new MetricNames(), new SpanNames());
        await using var replica = ConfiguredReplica.Create(election => election.AddStep(() => { }).Services
            .AddOpenTelemetry()
            .WithMetrics(builder => builder.AddReader(new BaseExportingMetricReader(metrics)))
            .WithTracing(builder => builder.AddProcessor(spans)));

        await replica.WaitForAsync();
        replica.Host.Services.GetRequiredService<MeterProvider>().ForceFlush();

        Assert.Contains("job migrations", spans.Names);
        Assert.Contains("election.job.runs", metrics.Names);
    }

    [Theory]
    [InlineData("default", "election shop: Degraded")]
    [InlineData("by hand", "election shop loop: Healthy, election shop: Unhealthy")]
    [InlineData("disabled", "")]
    public void A_long_outage_is_degraded_by_default_and_unhealthy_in_a_check_that_was_added_by_hand(
        string registration, string expected) => Run(async () =>
    {
        var store = new InterceptedStore(Store) { Failure = new StoreUnavailableException("Down.") };
        await using var replica = await new Replica(
            "a",
            store,
            election => _ = registration == "by hand" ? election.Services.AddHealthChecks().AddElection("shop") : null,
            options =>
            {
                options.LeaseDuration = Replica.DefaultLeaseDuration;
                options.DisableHealthChecks = registration == "disabled";
            }).StartAsync();
        await Poll.UntilAsync(() => replica.Node.Core.StoreOutage > replica.Node.LeaseDuration, "the outage is long");

        var report = await replica.Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal(
            expected,
            string.Join(", ", report.Entries.Select(e => $"{e.Key}: {e.Value.Status}").Order(StringComparer.Ordinal)));
    });

    [Fact]
    public void Paused_jobs_and_standby_nodes_are_reported_as_metrics() => Run(async () =>
    {
        var (election, store) = ($"metrics-{Guid.NewGuid():N}", Store);
        await using var leader = await new Replica("a", store, AddJobs, election: election).LeadAsync();
        await using var standby =
            await new Replica("b", store, AddJobs, o => o.Standby = true, election).StartAsync();
        await standby.Node.PauseJobAsync("first");
        await leader.UntilLoggedAsync("job 'first' is paused");
        List<string> measured = [];
        using var listener = Metrics.Listen((name, value, tags) =>
        {
            if (name is "election.standby" or "election.job.paused" &&
                Equals(tags.GetValueOrDefault("election.name"), election))
                measured.Add($"{name} {tags["election.node.id"]} {tags.GetValueOrDefault("election.job")}={value}");
        });

        listener.RecordObservableInstruments();

        Assert.Equal(
            [
                "election.job.paused a first=1", "election.job.paused a second=0",
                "election.standby a =0", "election.standby b =1",
            ],
            measured.Order(StringComparer.Ordinal));

        static void AddJobs(ElectionBuilder election) =>
            election.AddJob("first", JobSchedule.Manual, () => { }).AddJob("second", JobSchedule.Manual, () => { });
    });

    private sealed class MetricNames : BaseExporter<Metric>
    {
        public ConcurrentBag<string> Names { get; } = [];

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
                Names.Add(metric.Name);
            return ExportResult.Success;
        }
    }

    private sealed class SpanNames : BaseProcessor<Activity>
    {
        public ConcurrentBag<string> Names { get; } = [];

        public override void OnStart(Activity data) => Names.Add(data.DisplayName);
    }
}
