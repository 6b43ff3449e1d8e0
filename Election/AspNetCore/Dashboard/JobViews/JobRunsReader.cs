using AspireElection.Dashboard.Watching;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.JobViews;

/// <summary>
/// Provides the runs for a job's page. Those of a partitioned job take one request per partition, so they are read only
/// for that page, and all visitors share one read.
/// </summary>
internal sealed class JobRunsReader(PageSettings settings, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(15);

    /// <summary>For how long a result is reused, so that requests cannot keep the store busy.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, SharedRead> _reads = [];

    public Task<JobRuns> ReadAsync(JobLine job)
    {
        if (!job.IsPartitioned)
            return Task.FromResult(JobRuns.Of(job.State));

        if (job.Map is not { } map)
            return Task.FromResult(JobRuns.None with { Error = "The partitions have not been read yet." });

        lock (_reads)
        {
            var last = _reads.GetValueOrDefault(job.Link);
            if (last is { Expired.IsCompleted: false })
                return last.Runs;

            var reader = last?.Reader ?? new(ReadTimeout);
            var previous = last?.Runs.Result ?? JobRuns.None;
            var runs = Task.Run(() => ReadPartitionsAsync(job, map, reader, previous));
            _reads[job.Link] = new(reader, runs, ExpireAsync(runs));
            return runs;
        }
    }

    private async Task ExpireAsync(Task read)
    {
        await read;
        await Task.Delay(MaxAge, clock);
    }

    /// <summary>A read that fails returns the previous runs with its error.</summary>
    private async Task<JobRuns> ReadPartitionsAsync(JobLine job, PartitionMap map, TimedReader reader, JobRuns previous)
    {
        // A service records nothing but its failures, of which the page shows only the first.
        var failed = map.Partitions.Where(partition => partition.Status == PartitionStatus.Failed);
        var needed = job.IsService ? [.. failed.Take(JobRuns.MaxFailures)] : map.ListWithRemoved();
        try
        {
            return JobRuns.Of(await reader.ReadAsync(
                timeout => map.ReadAsync(needed, needsHistory: true, timeout), lifetime.ApplicationStopped));
        }
        catch (Exception exception)
        {
            return previous with { Error = StoreOutage.Describe(settings.StoreKindOf(job.Election), exception) };
        }
    }

    private sealed record SharedRead(TimedReader Reader, Task<JobRuns> Runs, Task Expired);
}
