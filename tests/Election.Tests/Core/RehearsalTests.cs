using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Core;

/// <summary>Tests the warm-up terms that a host runs before its first real term.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class RehearsalTests
{
    private const string Name = "rehearsal";
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Warm_up_produces_no_metrics_spans_logs_or_store_entries()
    {
        var seen = new ConcurrentBag<string>();
        using var meters = Metrics.Listen((name, _, tags) =>
        {
            if (tags.ContainsValue(Name))
                seen.Add($"measurement of {name}");
        });
        using var activities = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ElectionTelemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStarted = activity =>
            {
                // A drain or release span without a parent has no tags that identify its node.
                if (activity.GetTagItem("election.node.id") is Name || activity is { Parent: null, DisplayName: "drain" or "release" })
                    seen.Add($"span {activity.DisplayName}");
            },
        };
        ActivitySource.AddActivityListener(activities);
        using var log = new KeptLog();
        await using var store = new InProcessStore(BootClock.Instance);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Trace).AddProvider(log);
        builder.AddElection("jobs", options => options.NodeId = "node-1").UseInProcess(store);
        using var host = builder.Build();
        await host.StartAsync();
        var rehearsal = host.Services.GetRequiredService<Rehearsal>();
        while (!rehearsal.Over.IsCompleted)
        {
            meters.RecordObservableInstruments();
            await Task.WhenAny(rehearsal.Over, Task.Delay(1));
        }

        Assert.Equal(2, rehearsal.Terms);
        Assert.Empty(seen);
        Assert.DoesNotContain(log.Lines, l => l.Contains(Name, StringComparison.Ordinal));
        Assert.Equal("jobs", Assert.Single(host.Services.GetRequiredService<Elections>().Candidates).Election);
        Assert.Empty(await store.ListAsync(Name, default));
        Assert.Empty(await store.ReadAsync(Name, string.Empty, default));
        await host.StopAsync();
    }

    [Fact]
    public async Task Warm_up_runs_no_terms_when_it_is_disabled()
    {
        using var rehearsal = new Rehearsal(BootClock.Instance, ElectionThreads.OfProcess);
        rehearsal.For(new ElectionOptions { Rehearses = false });
        rehearsal.Begin();
        await rehearsal.Over.WaitAsync(Bound);
        Assert.Equal(0, rehearsal.Terms);
    }

    [Fact]
    public async Task Warm_up_completes_without_an_error_when_it_is_stopped_or_fails()
    {
        using var stopped = new Rehearsal(BootClock.Instance, ElectionThreads.OfProcess);
        stopped.For(new ElectionOptions());
        stopped.Stop();
        stopped.Begin();
        await stopped.Over.WaitAsync(Bound);
        Assert.Equal(0, stopped.Terms);

        using var failing = new Rehearsal(BootClock.Instance, ElectionThreads.OfProcess);
        failing.For(new ElectionOptions { LeaseDuration = TimeSpan.Zero });
        failing.Begin();
        await failing.Over.WaitAsync(Bound);
        Assert.Equal(0, failing.Terms);
    }
}
