using System.Globalization;

namespace AspireElection.Workers.Jobs;

/// <summary>
/// A partitioned service. Each partition increments a counter in its checkpoint, and its next owner continues from
/// there, as a consumer continues from its position in a stream.
/// </summary>
internal sealed class Counters(PartitionContext partition, TimeProvider clock) : BackgroundService
{
    public const string Name = "counters";
    public const string Checkpoint = "count";

    /// <summary>The count is stored with the plan, so a build with another count needs another name.</summary>
    public const int Partitions = 12;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await IncrementAsync(stoppingToken);
            }
            catch (Exception exception) when (exception is StoreUnavailableException or StaleTermException)
            {
                // The election reports an outage once for all partitions, and stops this instance if its term is over.
            }
        }
    }

    private async Task IncrementAsync(CancellationToken stopping)
    {
        var saved = await partition.ReadCheckpointAsync(Checkpoint, stopping);
        var count = long.TryParse(saved, CultureInfo.InvariantCulture, out var previous) ? previous + 1 : 1;
        await partition.WriteCheckpointAsync(Checkpoint, count.ToString(CultureInfo.InvariantCulture), stopping);
    }
}
