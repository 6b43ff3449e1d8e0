using System.Diagnostics.Metrics;

namespace AspireElection.Stores;

/// <summary>The library's meter, and the instrument that stores share with the layers above them.</summary>
internal static class StoreMetrics
{
    public static readonly Meter Meter = new("AspireElection");

    public static readonly Counter<long> FanOutDropped = Meter.CreateCounter<long>(
        "election.fanout.dropped", "{message}", "Number of notifications dropped because a subscriber was too slow");

    public static void SightingDropped(string election, string store) => FanOutDropped.Add(
        1, new("election.name", PartitionElections.WithoutPartition(election)), new("election.store", store));
}
