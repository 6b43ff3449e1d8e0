using AspireElection.Stores.Records;

namespace AspireElection.Conformance;

/// <summary>
/// The tests that every <see cref="IRecordStore"/> must pass. Those whose names start with <c>Adapter_</c> call it
/// directly, so fix their failures first. The inherited tests run elections on it.
/// </summary>
/// <remarks>The tests leave their records behind, so run them on a disposable server or database.</remarks>
public abstract partial class RecordStoreConformance : StoreConformance<RecordElectionStore>
{
    private RecordElectionStore? _inspector;

    /// <summary>
    /// The <see cref="RecordStoreOptions.PollPeriod"/> of the elections. The default is 50 ms. For a slow or
    /// rate-limited server, raise it to at most 1 second.
    /// </summary>
    protected virtual TimeSpan PollPeriod => TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The length of the longest value that is tested, in characters. The default is the limit of the ledger, 2 MiB.
    /// Lower it only if the server's limit is lower, which then limits the ledger.
    /// </summary>
    protected virtual int MaxValueLength => RecordFormat.MaxLength;

    /// <summary>The retry period of each candidacy. The default is four poll periods.</summary>
    protected override TimeSpan? RetryPeriod => PollPeriod * 4;

    /// <summary>
    /// The lease duration for tests that wait for a lease to expire. The default is four poll periods, and at least
    /// 1 second.
    /// </summary>
    protected override TimeSpan ShortLease => PollPeriod * 4 > base.ShortLease ? PollPeriod * 4 : base.ShortLease;

    /// <summary>
    /// Creates a new client of the same backing store. Each client simulates a separate process. If it is disposable,
    /// it is disposed at the end of the test.
    /// </summary>
    protected abstract Task<IRecordStore> CreateRecordStoreAsync();

    /// <inheritdoc/>
    /// <remarks>Requests get the longest timeout even with a short lease, so that a busy server passes.</remarks>
    protected sealed override async Task<RecordElectionStore> CreateStoreAsync() => new(
        await CreateRecordStoreAsync(),
        new RecordStoreOptions { PollPeriod = PollPeriod, MinRequestTimeout = RequestTimeout.Max });

    /// <inheritdoc/>
    protected sealed override async Task<int> CountWaitingAsync(string election) =>
        await (_inspector ??= DisposeAfterTest(await CreateStoreAsync())).CountWaitingAsync(election);

    private async Task<AdapterProbe> OpenAdapterAsync() =>
        DisposeAfterTest(new AdapterProbe(await CreateRecordStoreAsync().WaitAsync(WaitTimeout), WaitTimeout));

    /// <summary>Returns a key that no other test uses.</summary>
    private string Key(string name = "record") => $"{Election}.{name}";
}
