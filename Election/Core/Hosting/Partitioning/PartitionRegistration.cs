using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Hosting;

/// <summary>A partitioned service or job that was added to an election.</summary>
/// <param name="Count">The fixed number of partitions, or null for a key source.</param>
/// <param name="ListKeys">The key source, or null for a fixed count.</param>
/// <param name="Options">The application's options.</param>
/// <param name="CreateJob">Creates the job from the host's services, or is null for a service.</param>
/// <param name="Service">The service, or null for a job.</param>
internal sealed record PartitionRegistration(
    int? Count,
    Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>>? ListKeys,
    PartitionOptions Options,
    Func<IServiceProvider, ILeaderJob>? CreateJob,
    ServiceRegistration? Service);
