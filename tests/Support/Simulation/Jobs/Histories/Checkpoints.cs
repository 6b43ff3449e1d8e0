using AspireElection.Tests.Partitions.Histories;
using AspireElection.Timing;

namespace AspireElection.Tests.Jobs.Histories;

/// <summary>Writes and reads a partition's checkpoint, and checks the order in which writes take effect.</summary>
internal static class Checkpoints
{
    private const string Name = "offset";

    public static async Task RunAsync(
        Cluster cluster, PartitionContext partition, TimeProvider clock, CancellationToken stopping)
    {
        var startedAt = cluster.Now;
        try
        {
            // A late write of an earlier term would arrive between the first two reads.
            var expected = await partition.ReadCheckpointAsync(Name, stopping);
            for (var offset = 0; !stopping.IsCancellationRequested; offset += 2)
            {
                await clock.PauseAsync(TimeSpan.FromSeconds(3), stopping);
                var found = await partition.ReadCheckpointAsync(Name, stopping);
                // The loss of a lease can precede its term's start by up to the request's latency.
                if (found != expected && partition.Leadership.IsTrusted &&
                    !cluster.History.StateLosses.Exists(loss => loss.At >= startedAt - cluster.Ticks(2)))
                    cluster.History.Fail(Checkers.CheckpointsKeepTheirOrder, $"found {found} instead of {expected}");
                expected = $"{partition.Term.Token}:{offset + 1}";
                await Task.WhenAll(
                    partition.WriteCheckpointAsync(Name, $"{partition.Term.Token}:{offset}", stopping),
                    partition.WriteCheckpointAsync(Name, expected, stopping));
            }
        }
        catch (Exception e) when (e is StoreUnavailableException or StaleTermException or OperationCanceledException)
        {
            // The outcome of the last write is unknown, so there is nothing more to expect.
        }
    }
}
