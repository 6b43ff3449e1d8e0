using System.Diagnostics;
using System.Diagnostics.Metrics;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.FaultNodes;

/// <summary>
/// An application that prints its log events, spans and metrics, and the times at which it leads:
/// <c>account STORE</c>. Durations and times are in seconds.
/// </summary>
internal static class AccountCommand
{
    public const string CommandName = "account";

    private const string Source = "AspireElection";

    public static async Task<int> RunAsync(string store)
    {
        using var spans = PrintSpans();
        using var metrics = PrintMetrics();
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().AddProvider(new BusyCommand.EventPrinter());
        var name = builder.Configuration["Election"]!;
        var election = builder.AddElection(name);
        if (store == "redis")
            election.UseRedis(store);
        else
            election.UsePostgres(store);

        election.AddLeaderJob("report", JobSchedule.Every(TimeSpan.FromHours(1)), (_, _) => Task.CompletedTask);
        using var host = builder.Build();
        var node = host.GetElection(name);
        var running = host.RunAsync();
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!running.IsCompleted)
        {
            // The time is read first, so that a freeze between the two steps cannot date the leadership too late.
            var now = Stopwatch.GetElapsedTime(0);
            var role = node.IsLeader ? "leads" : "follows";
            Print($"{role} {now.TotalSeconds}");
            metrics.RecordObservableInstruments();
            await poll.WaitForNextTickAsync();
        }

        await running;
        return 0;
    }

    private static ActivityListener PrintSpans()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Source,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span =>
                Print($"span {span.DisplayName} {span.GetTagItem("reason")} {span.Duration.TotalSeconds}"),
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static MeterListener PrintMetrics()
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name is "election.failovers" or "election.leaderless.duration" or "election.store.outage")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => Print($"{instrument.Name} {value}"));
        listener.SetMeasurementEventCallback<double>((instrument, value, _, _) => Print($"{instrument.Name} {value}"));
        listener.Start();
        return listener;
    }

    private static void Print(FormattableString line) => Console.WriteLine(FormattableString.Invariant(line));
}
