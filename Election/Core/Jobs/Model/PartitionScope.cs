using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Jobs;

/// <summary>Holds the <see cref="PartitionContext"/> that a dependency injection scope provides.</summary>
internal sealed class PartitionScope
{
    private PartitionContext? _partition;

    public PartitionContext Partition => _partition ?? throw new InvalidOperationException(
        $"{nameof(PartitionContext)} is available only in the scope of a partitioned service, or of a run of a " +
        $"partitioned job. A job is also created to read its schedule, so it must use {nameof(JobContext)}." +
        $"{nameof(JobContext.Partition)} instead of a constructor parameter.");

    /// <summary>Provides the partition in a new scope. Does nothing for work that is not partitioned.</summary>
    public static void Enter(IServiceProvider? scope, PartitionContext? partition)
    {
        if (partition is not null)
            scope?.GetRequiredService<PartitionScope>()._partition = partition;
    }
}
