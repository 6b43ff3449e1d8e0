using System.Collections.Concurrent;
using System.Diagnostics;
using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Telemetry;
using AspireElection.Tests.Diagnostics;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Core;

/// <summary>Tests the warm-up terms that a host runs before its first real term.</summary>
[Collection(ProcessWideListeners.Name)]
public sealed class WarmUpTests
{
    private const string Name = "rehearsal";
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(20);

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
                if (activity.GetTagItem("election.node.id") is Name ||
                    activity is { Parent: null, DisplayName: "drain" or "release" })
                    seen.Add($"span {activity.DisplayName}");
            },
        };
        ActivitySource.AddActivityListener(activities);
        using var log = new CapturingLogger();
        await using var store = new InProcessStore(BootClock.Instance);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Trace).AddProvider(log);
        builder.AddElection("jobs", options => options.NodeId = "node-1").UseInProcess(store);
        using var host = builder.Build();
        await host.StartAsync();
        var warmUp = host.Services.GetRequiredService<WarmUp>();
        while (!warmUp.Completion.IsCompleted)
        {
            meters.RecordObservableInstruments();
            await Task.Delay(1);
        }

        Assert.Equal(2, warmUp.CompletedTerms);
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
        using var warmUp = new WarmUp(ElectionRuntime.Default);
        warmUp.Register(new ElectionOptions { WarmUp = false });
        warmUp.Start();
        await warmUp.Completion.WaitAsync(WaitLimit);
        Assert.Equal(0, warmUp.CompletedTerms);
    }

    [Fact]
    public async Task Warm_up_completes_without_an_error_when_it_is_stopped_or_fails()
    {
        using var stopped = new WarmUp(ElectionRuntime.Default);
        stopped.Register(new ElectionOptions());
        stopped.Stop();
        stopped.Start();
        await stopped.Completion.WaitAsync(WaitLimit);
        Assert.Equal(0, stopped.CompletedTerms);

        using var failing = new WarmUp(ElectionRuntime.Default);
        failing.Register(new ElectionOptions { LeaseDuration = TimeSpan.Zero });
        failing.Start();
        await failing.Completion.WaitAsync(WaitLimit);
        Assert.Equal(0, failing.CompletedTerms);
    }
}
