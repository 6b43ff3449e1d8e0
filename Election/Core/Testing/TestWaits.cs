using AspireElection.Partitions;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>How a <see cref="TestElection"/> waits for its effects, by the clock of the leases.</summary>
internal static class TestWaits
{
    /// <summary>A test may block its work on purpose, and release it only after the call that waits for it.</summary>
    public static readonly TimeSpan MaxWaitForWork = TimeSpan.FromSeconds(10);

    /// <summary>A test may block a run-once job on purpose, to check that it holds back other work.</summary>
    public static readonly TimeSpan MaxWaitForOnceJob = TimeSpan.FromSeconds(2);

    public static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(5);

    public static async Task UntilAsync(
        this TimeProvider clock, Func<bool> condition, CancellationToken cancellationToken)
    {
        while (!condition())
            await Task.Delay(PollPeriod, clock, cancellationToken);
    }

    public static Task UntilOrLimitAsync(
        this TimeProvider clock, Func<bool> condition, TimeSpan limit, CancellationToken cancellationToken)
    {
        var end = clock.After(limit);
        return clock.UntilAsync(() => condition() || clock.GetTimestamp() >= end, cancellationToken);
    }

    /// <summary>Makes nodes read the plan and the leader's records, and waits until they have applied them.</summary>
    public static Task RefreshAsync(this TimeProvider clock, PartitionNode[] nodes, CancellationToken cancellationToken)
    {
        foreach (var node in nodes)
            node.Refresh();

        return clock.UntilOrLimitAsync(
            () => nodes.All(node => node.HasRefreshed || node.IsLeaving), MaxWaitForWork, cancellationToken);
    }
}
