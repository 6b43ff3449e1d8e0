using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Jobs;
using AspireElection.Telemetry;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Diagnostics;

[Collection(ProcessWideListeners.Name)]
public sealed class TraceTests : SimulatedHostTests
{
    private readonly ConcurrentQueue<Activity> _spans = [];

    [Fact]
    public void A_failover_spans_the_time_without_a_leader_and_has_its_cause_and_log_lines() => Run(async () =>
    {
        using var listener = Spans.Listen(_spans.Enqueue, ElectionTelemetry.Name);
        Dictionary<int, Activity?> spanOfEvent = [];
        using var log = new CapturingLogger(onLog: logged => spanOfEvent[logged.Id] = Activity.Current);
        var store = new InterceptedStore(Store);
        await using var first = await Create("failing", store).LeadAsync();
        await using var second = await Create("successor", Store).StartAsync();
        await World.DelayAsync(TimeSpan.FromSeconds(5));

        store.Failure = new StoreUnavailableException("Down.");
        await second.UntilLoggedAsync("There was no leader for");
        await second.Node.RunJobAsync("report");
        await second.WaitForAsync("report");

        var failover = await UntilEndedAsync("failover");
        Assert.Equal("failing", failover.GetTagItem("election.previous_leader"));
        Assert.Equal("expired", failover.GetTagItem("reason"));
        Assert.Equal(second.Node.Leadership!.LeaderlessBefore, failover.Duration);
        Assert.Equal((failover, failover), (spanOfEvent[1], spanOfEvent[28]));
        var child = Assert.Single(_spans, span => span.TraceId == failover.TraceId && span != failover);
        Assert.Equal(("campaign", failover.SpanId), (child.DisplayName, child.ParentSpanId));
        Assert.Equal(failover.Context, Assert.Single((await UntilEndedAsync("job report")).Links).Context);
        store.Failure = null;

        Replica Create(string node, IElectionStore nodeStore) => new(
            node,
            nodeStore,
            election =>
                election.AddJob("report", JobSchedule.Manual, () => { }).Services.AddSingleton<ILoggerProvider>(log),
            options => options.LeaseDuration = Replica.DefaultLeaseDuration);
    });

    [Fact]
    public void Each_migration_step_has_a_span_that_shows_whether_it_failed() => Run(async () =>
    {
        using var listener = Spans.Listen(_spans.Enqueue, ElectionTelemetry.Name);

        await using var replica = await new Replica("migrating", Store, election => election.ListenFirst()
            .AddMigrations<IServiceProvider>((_, _) => Task.CompletedTask)
            .AddMigrations<ILoggerFactory>((_, _) => throw new InvalidOperationException("No column."))).StartAsync();

        var job = await UntilEndedAsync("job migrations");
        Assert.Equal(
            ["migrate IServiceProvider: Unset", "migrate ILoggerFactory: Error"],
            _spans.Where(span => span.Parent == job).Select(span => $"{span.DisplayName}: {span.Status}"));
    });

    private async Task<Activity> UntilEndedAsync(string name)
    {
        await Poll.UntilAsync(() => _spans.Any(span => span.DisplayName == name), $"the span '{name}' has ended");
        return _spans.First(span => span.DisplayName == name);
    }
}
