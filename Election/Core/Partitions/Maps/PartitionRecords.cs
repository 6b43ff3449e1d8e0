using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>Reads what the owners of one service's or job's partitions have recorded.</summary>
internal sealed class PartitionRecords(ILedger ledger, string election, string service, TimeProvider clock)
{
    private const int MaxConcurrentReads = 32;
    private const int BatchSize = 256;

    /// <summary>The keys of a record without its history, which is most of its size.</summary>
    private static readonly string[] BriefSuffixes = ["", JobControlRecord.KeySuffix, UnfinishedList.KeySuffix];

    private static readonly string[] AllSuffixes =
    [
        .. BriefSuffixes, .. RecordUpgrade.KeySuffixes,
        PastRun.KeySuffix, ErrorSite.KeySuffix, BacklogCopy.KeySuffix, JobRecord.VersionsSuffix,
    ];

    private readonly string _prefix = PartitionElections.PrefixOf(election, service);

    public string Service => service;

    /// <summary>How many records take about as long as one request.</summary>
    public int ReadsPerRound => ReadsBatches ? BatchSize : MaxConcurrentReads;

    private bool ReadsBatches => StoreCapabilities.Of(ledger).ReadValuesAsync is not null;

    /// <inheritdoc cref="PartitionMap.GetJobStateAsync"/>
    public async Task<JobState?> ReadAsync(PartitionMap map, string key, CancellationToken cancellationToken) =>
        ToState(map, key, await ReadRecordAsync(key, map.HasFixedCount, cancellationToken));

    public async Task<JobRecord> ReadRecordAsync(string key, bool hasFixedCount, CancellationToken cancellationToken)
    {
        var name = PartitionElections.Partition(_prefix, key, hasFixedCount);
        var entries = await ledger.ReadAsync(name, JobState.KeyPrefix + service, cancellationToken);
        return RecordReader.Read(entries, service);
    }

    /// <summary>Reads the states of many keys, in batches if the store can do that.</summary>
    /// <param name="map">The map that has the keys.</param>
    /// <param name="keys">The keys.</param>
    /// <param name="needsHistory">False to omit the history unless it decides what is unfinished.</param>
    /// <param name="cancellationToken">Cancels the reads.</param>
    public async Task<JobState?[]> ReadManyAsync(
        PartitionMap map, List<string> keys, bool needsHistory, CancellationToken cancellationToken)
    {
        List<JobState?> states = [];
        foreach (var batch in keys.Chunk(ReadsPerRound))
        {
            var records = await ReadRoundAsync(batch, map.HasFixedCount, needsHistory, cancellationToken);
            states.AddRange(batch.Zip(records, (key, record) => ToState(map, key, record)));
        }

        return [.. states];
    }

    /// <summary>Reads the records of up to <see cref="ReadsPerRound"/> keys.</summary>
    public Task<JobRecord[]> ReadRoundAsync(
        string[] keys, bool hasFixedCount, bool needsHistory, CancellationToken cancellationToken) => ReadsBatches
        ? ReadBatchAsync(keys, hasFixedCount, needsHistory, cancellationToken)
        : Task.WhenAll(keys.Select(key => ReadRecordAsync(key, hasFixedCount, cancellationToken)));

    /// <summary>The history can show a result that the state lacks. An earlier release keeps more in it.</summary>
    private static bool DependsOnHistory(JobRecord brief) => brief.State is { } state &&
        (state.Status == LeaderJobStatus.Running || brief.RunningRetry is not null ||
            state.Plan is not { Current: null, Backlog: not null });

    private async Task<JobRecord[]> ReadBatchAsync(
        string[] keys, bool hasFixedCount, bool needsHistory, CancellationToken cancellationToken)
    {
        var names = Array.ConvertAll(keys, key => PartitionElections.Partition(_prefix, key, hasFixedCount));
        var records = await ReadAsync(names, needsHistory ? AllSuffixes : BriefSuffixes);
        var incomplete = records.Index().Where(each => !needsHistory && DependsOnHistory(each.Item)).ToList();
        if (incomplete.Count == 0)
            return records;

        var whole = await ReadAsync([.. incomplete.Select(each => names[each.Index])], AllSuffixes);
        foreach (var (brief, record) in incomplete.Zip(whole))
            records[brief.Index] = record;

        return records;

        async Task<JobRecord[]> ReadAsync(string[] elections, string[] suffixes)
        {
            var entryKeys = Array.ConvertAll(suffixes, suffix => JobState.KeyPrefix + service + suffix);
            var entries = await StoreCapabilities.Of(ledger).ReadValuesAsync!(elections, entryKeys, cancellationToken);
            return [.. entries.Select(each => RecordReader.Read(each, service))];
        }
    }

    private JobState? ToState(PartitionMap map, string key, JobRecord record)
    {
        var state = record.ForDisplay(service);
        // The record of a service is current only after a failure.
        if (state is null or { Schedule: JobState.ServiceSchedule, Status: not LeaderJobStatus.Failed })
            return null;

        var now = (StoreCapabilities.Of(ledger).JobClock ?? clock).GetUtcNow();
        state = state.WithOwedAt(now, map.DisabledAt);
        // Only an owner records when a key's pause has ended, and no success is missing from before that.
        if (record.Control.IsKeyPaused)
            state = state.WithoutDeadline();

        var isKeyPaused = map.Plan?.ListingOf(key).IsPaused == true;
        return state.WithControl(map.IsPaused || isKeyPaused, isDisabled: false);
    }
}
