using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace AspireElection.Tests.Partitions;

[Collection(ProcessWideListeners.Name)]
public sealed class PartitionMetricsTests
{
    private readonly Cluster _cluster = new();

    [Fact]
    public void The_time_series_are_the_same_for_any_number_of_partitions() => _cluster.Run(async () =>
    {
        ConcurrentDictionary<string, long> series = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) => self.EnableMeasurementEvents(instrument);
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            var text = string.Join(',', tags.ToArray().Select(tag => tag.Value));
            if (text.Contains("metered", StringComparison.Ordinal))
                series[$"{instrument.Name} {text}"] = value;
        });
        listener.Start();
        await _cluster.StartAsync("metered", 100);

        await _cluster.UntilAsync(
            () =>
            {
                listener.RecordObservableInstruments();
                return series.GetValueOrDefault("election.partitions shop,memory,metered,Relay,running") == 100 &&
                    series.GetValueOrDefault("election.partitions.unowned shop,memory,metered,Relay", -1) == 0;
            },
            "all partitions are reported as running");

        Assert.InRange(series.Count, 4, 15);
    });
}
