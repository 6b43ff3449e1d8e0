using System.Collections.Concurrent;
using AspireElection.Dashboard.Watching;
using AspireElection.Partitions;
using AspireElection.Stores;

namespace AspireElection.Dashboard.JobViews;

/// <summary>
/// Provides the runs for a job's page. Those of a partitioned job take one request per partition, so they are read only
/// for that page, and concurrent visitors share a read.
/// </summary>
internal sealed class JobRunsReader(PageSettings settings, IHostApplicationLifetime lifetime)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, (SharedCall<JobRuns> Call, TimedReader Reader)> _reads = new();

    public Task<JobRuns> ReadAsync(JobLine job)
    {
        if (!job.IsPartitioned)
            return Task.FromResult(JobRuns.Of(job.State));

        if (job.Map is not { } map)
            return Task.FromResult(JobRuns.None with { Error = "The partitions have not been read yet." });

        var (call, reader) = _reads.GetOrAdd(job.Link, _ => (new(), new(ReadTimeout)));
        return call.JoinAsync(() => ReadPartitionsAsync(job, map, reader));
    }

    private async Task<JobRuns> ReadPartitionsAsync(JobLine job, PartitionMap map, TimedReader reader)
    {
        // A service records nothing but its failures.
        var keys = map.Partitions.Where(partition => !job.IsService || partition.Status == PartitionStatus.Failed)
            .Select(partition => partition.Key)
            .ToHashSet();
        try
        {
            return JobRuns.Of(await reader.ReadAsync(
                timeout => map.ReadStatesAsync(keys.Contains, timeout), lifetime.ApplicationStopped));
        }
        catch (Exception exception)
        {
            return JobRuns.None with { Error = StoreOutage.Describe(settings.StoreKindOf(job.Election), exception) };
        }
    }
}
