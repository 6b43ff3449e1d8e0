using AspireElection.Benchmarks.Partitions;

namespace AspireElection.Benchmarks.Parts;

/// <summary>Measures how partitions move when nodes join, stop and crash.</summary>
internal sealed class PartitionMoves(string name, int seconds, Subject[] subjects) : IPart
{
    public string Name => name;

    /// <summary>Whether the subjects run concurrently, because they spend seconds waiting for their timers.</summary>
    public bool IsConcurrent { get; init; }

    public TimeSpan Estimate(Run run) => TimeSpan.FromSeconds(seconds);

    public async Task MeasureAsync(Run run)
    {
        foreach (var group in subjects.Chunk(IsConcurrent ? subjects.Length : 1))
            await Task.WhenAll(group.Select(subject => Scenario.MeasureAsync(run, subject)));
    }
}
