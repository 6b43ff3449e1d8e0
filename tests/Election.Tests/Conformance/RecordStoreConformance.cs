using AspireElection.Stores.Records;

namespace AspireElection.Conformance;

/// <summary>The contract that every <see cref="IRecordStore"/> must satisfy.</summary>
public abstract class RecordStoreConformance : StoreConformance<RecordElectionStore>
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(50);

    private RecordElectionStore? _inspector;

    /// <inheritdoc/>
    protected override TimeSpan? RetryPeriod => PollPeriod * 4;

    /// <summary>Creates a new client of the same backing store. Each client simulates a separate process.</summary>
    protected abstract Task<IRecordStore> CreateRecordStoreAsync();

    /// <inheritdoc/>
    protected sealed override async Task<RecordElectionStore> CreateStoreAsync() =>
        new(await CreateRecordStoreAsync(), new RecordStoreOptions { PollPeriod = PollPeriod });

    /// <inheritdoc/>
    protected sealed override async Task<int> CountWaitingAsync(string election) =>
        await (_inspector ??= DisposeAfterTest(await CreateStoreAsync())).CountWaitingAsync(election);
}
