using AspireElection.Dashboard.Watching;
using AspireElection.Jobs;
using AspireElection.Partitions;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>Reads the map of one partitioned service, and the errors of its first failed partitions.</summary>
internal sealed class ServiceMonitor(IElectionStore store, string election, string name, TimeProvider clock)
{
    /// <summary>Each error costs one read, and thousands of partitions can fail together.</summary>
    public const int MaxFailures = 5;

    private readonly PartitionReader _reader = new(store, election, name, clock);

    // It also keeps an abandoned read from overlapping the next one, which the reader does not allow.
    private readonly TimedReader _reads = new(TimeSpan.FromSeconds(2));
    private readonly TimedReader _scans = new(TimeSpan.FromSeconds(2));
    private readonly PartitionScanner _scanner = new(clock);
    private long _mapReadAt;
    private long _errorsReadAt;
    private long _sampleReadAt;

    public PartitionedSnapshot Snapshot { get; private set; } = new(name, IsService: true);

    /// <summary>Updates <see cref="Snapshot"/>. A failed read keeps the last map, and never throws.</summary>
    public async Task ReadAsync(JobCommands commands, CancellationToken stopping)
    {
        if (Snapshot is { IsRetired: true, Error: null } && !IsSlowReadDue(_mapReadAt))
            return;
        _mapReadAt = clock.GetTimestamp();
        Snapshot = Snapshot with { IsService = commands.IsPartitionedService(name) == true };
        try
        {
            var map = await _reads.ReadAsync(timeout => _reader.ReadAsync(commands, timeout), stopping);
            var failures = await ReadFailuresAsync(map, stopping);
            var sample = await ReadSampleAsync(map, stopping);
            var outstanding = await ScanAsync(map, sample, stopping);
            Snapshot = Snapshot with
            {
                Map = map,
                ReadAt = clock.GetUtcNow(),
                Error = null,
                Failures = failures,
                Sample = sample,
                Outstanding = outstanding,
            };
        }
        catch (Exception exception)
        {
            RecordError(exception);
        }
    }

    public void RecordError(Exception exception) =>
        Snapshot = Snapshot with { Error = StoreOutage.Describe(store.Kind, exception) };

    private bool IsSlowReadDue(long readAt) => clock.GetElapsedTime(readAt) >= PartitionMonitor.SlowInterval;

    private async Task<OutstandingRuns> ScanAsync(PartitionMap map, JobState? sample, CancellationToken stopping)
    {
        if (Snapshot.IsService)
            return OutstandingRuns.None;

        try
        {
            return await _scans.ReadAsync(timeout => _scanner.ReadNextAsync(map, sample, timeout), stopping);
        }
        catch (Exception)
        {
            // The last values of these partitions stay until the next pass.
            return Snapshot.Outstanding.UpdateFor(map);
        }
    }

    private async Task<JobState?> ReadSampleAsync(PartitionMap map, CancellationToken stopping)
    {
        // A paused partition has no next run, a failed one has its retry, and one without an owner may have no record.
        var partition =
            map.Partitions.MinBy(each => (each.IsPaused, each.Status == PartitionStatus.Failed, each.Owner is null));
        var isCurrent = Snapshot.Sample is not null && !IsSlowReadDue(_sampleReadAt);
        if (Snapshot.IsService || partition is null || isCurrent)
            return Snapshot.Sample;

        _sampleReadAt = clock.GetTimestamp();
        try
        {
            return await _reads.ReadAsync(timeout => map.GetJobStateAsync(partition, timeout), stopping);
        }
        catch (Exception)
        {
            // The map is useful without the schedule.
            return Snapshot.Sample;
        }
    }

    private async Task<List<PartitionFailure>> ReadFailuresAsync(PartitionMap map, CancellationToken stopping)
    {
        var failures = map.Partitions.Where(p => p.Status == PartitionStatus.Failed).Take(MaxFailures)
            .Select(p => Snapshot.Failures.FirstOrDefault(f => f.Partition == p) ?? new(p, null))
            .ToList();
        var areAllDue = IsSlowReadDue(_errorsReadAt);
        if (areAllDue)
            _errorsReadAt = clock.GetTimestamp();
        try
        {
            for (var i = 0; i < failures.Count; i++)
            {
                // An owner reports a failure before it has recorded the error.
                if (failures[i].Error is not null && !areAllDue)
                    continue;
                var partition = failures[i].Partition;
                var state = await _reads.ReadAsync(timeout => map.GetJobStateAsync(partition, timeout), stopping);
                failures[i] = PartitionFailure.Of(partition, state);
            }
        }
        catch (Exception)
        {
            // The map is useful without the errors, and the next round reads them again.
        }

        return failures;
    }
}
