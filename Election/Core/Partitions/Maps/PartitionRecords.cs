using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>Reads what the owners of one service's or job's partitions have recorded.</summary>
internal sealed class PartitionRecords(ILedger ledger, string election, string service)
{
    public string Service => service;

    /// <inheritdoc cref="PartitionMap.GetJobStateAsync"/>
    public async Task<JobState?> ReadAsync(PartitionMap map, string key, CancellationToken cancellationToken)
    {
        var state = (await ReadRecordAsync(key, map.HasFixedCount, cancellationToken)).ForDisplay(service);
        // The record of a service is current only after a failure.
        return state is null or { Schedule: JobState.ServiceSchedule, Status: not LeaderJobStatus.Failed }
            ? null
            : state.WithControl(map.IsPaused, isDisabled: false);
    }

    public async Task<JobRecord> ReadRecordAsync(string key, bool hasFixedCount, CancellationToken cancellationToken)
    {
        var name = PartitionElections.Partition(PartitionElections.PrefixOf(election, service), key, hasFixedCount);
        var entries = await ledger.ReadAsync(name, JobState.KeyPrefix + service, cancellationToken);
        return RecordReader.Read(entries, service);
    }
}
