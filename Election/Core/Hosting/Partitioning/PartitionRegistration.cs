using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Hosting;

/// <summary>A partitioned service or job that was added to an election.</summary>
/// <param name="CreateJob">Creates what each partition runs, from the host's services.</param>
/// <param name="Count">The fixed number of partitions, or null for a key source.</param>
/// <param name="ListKeys">The key source, or null for a fixed count.</param>
/// <param name="Options">The application's options.</param>
internal sealed record PartitionRegistration(
    Func<IServiceProvider, ILeaderJob> CreateJob,
    int? Count,
    Func<IServiceProvider, CancellationToken, Task<IEnumerable<string>>>? ListKeys,
    PartitionOptions Options);
