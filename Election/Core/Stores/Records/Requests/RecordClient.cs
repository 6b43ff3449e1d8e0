using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Stores.Records;

/// <summary>
/// Sends the requests of all elections to the adapter. Each request ends within its timeout, whatever the adapter does,
/// and each failure is a <see cref="StoreUnavailableException"/>.
/// </summary>
/// <remarks>
/// A caller that is canceled only stops waiting. Its request continues, because many drivers cancel a request by
/// dropping the connection, and because a campaign has to know whether its last write was applied.
/// </remarks>
internal sealed class RecordClient
{
    /// <summary>The time between batches under load, and the longest that a request waits to be sent.</summary>
    public static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>This many reads are sent individually, so that a single election never waits.</summary>
    private const int ReadBurst = 50;

    /// <summary>Thousands of partitions may start together. Renewals do not queue behind those writes.</summary>
    private const int MaxQueuedWrites = 2;

    /// <summary>How long an adapter has to report why a request timed out, which it knows better.</summary>
    private static readonly TimeSpan ErrorGrace = TimeSpan.FromMilliseconds(100);

    private readonly IRecordStore _records;
    private readonly TimeSpan _minTimeout;
    private readonly Func<long> _nextRandom;
    private readonly RequestBatcher<string, StoredRecord> _reads;
    private readonly RequestBatcher<string, StoredRecord> _partitionReads;
    private readonly RequestBatcher<string, StoredRecord> _ledgerReads;
    private readonly RequestBatcher<RecordUpdate, string> _renewals;
    private readonly RequestBatcher<RecordUpdate, string> _campaigns;
    private readonly Turnstile _writeQueue = new(MaxQueuedWrites);
    private readonly Turnstile _campaignQueue = new(1);
    private readonly Turnstile _ledgerQueue;
    private int _waitingPartitions;
    private readonly SharedCall<DateTimeOffset?> _timeRequest = new();
    private volatile bool _isClosed;

    public RecordClient(IRecordStore records, RecordStoreOptions options, TimeProvider clock, Func<long> nextRandom)
    {
        (_records, Clock, _nextRandom) = (records, clock, nextRandom);
        (Kind, _minTimeout) = (options.Kind, options.MinRequestTimeout);
        Time = new ServerTime(clock);
        _ledgerQueue = new(options.MaxLedgerRequests);
        _reads = new(new RequestPace(clock, ReadBurst).WaitAsync, SendReadAsync);
        _partitionReads = new(new RequestPace(clock, 0).WaitAsync, SendReadAsync);
        _ledgerReads = new(EnterLedgerQueueAsync, SendReadAsync);
        _renewals = new(new RequestPace(clock, 0).WaitAsync, SendUpdatesAsync);
        _campaigns = new(new RequestPace(clock, 0).WaitAsync, async (updates, timeout) =>
        {
            using var turn = await _campaignQueue.TryEnterAsync(CancellationToken.None);
            return await SendUpdatesAsync(updates, timeout);
        });
    }

    public string Kind { get; }

    public TimeProvider Clock { get; }

    public ServerTime Time { get; }

    public int WaitingPartitions => Volatile.Read(ref _waitingPartitions);

    /// <summary>
    /// Returns the timeout of a request for a lease. It is shorter than the default renew period, so that the adapter's
    /// error is reported instead of the leader's generic timeout.
    /// </summary>
    public TimeSpan TimeoutFor(TimeSpan leaseDuration) =>
        RequestTimeout.ForLease(leaseDuration * 0.9) is var timeout && timeout > _minTimeout ? timeout : _minTimeout;

    public string CreateId() => _nextRandom().ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Returns a random duration below the limit.</summary>
    public TimeSpan Jitter(TimeSpan limit) => limit * ((_nextRandom() & 1023) / 1024.0);

    /// <summary>Changes the number of partitions whose leases this process polls.</summary>
    public void AddWaitingPartitions(int change) => Interlocked.Add(ref _waitingPartitions, change);

    public Task<StoredRecord?> ReadAsync(string key, bool isPartition, TimeSpan timeout) => isPartition
        ? _partitionReads.SendAsync(key, key, timeout)
        : WaitAsync(_reads.SendAsync(key, key, timeout), timeout + BatchInterval + ErrorGrace);

    /// <summary>Reads a ledger or an entry as soon as it has a turn, together with others that wait for one.</summary>
    public Task<StoredRecord?> ReadImmediatelyAsync(string key, TimeSpan timeout) =>
        _ledgerReads.SendAsync(key, key, timeout);

    /// <summary>Waits for a turn among the ledger requests that are not paced. Renewals never wait for one.</summary>
    public async Task<IDisposable?> EnterLedgerQueueAsync()
    {
        using var limit = new CancellationTokenSource(RequestTimeout.Max, Clock);
        return await _ledgerQueue.TryEnterAsync(limit.Token) ?? throw CreateTimeoutException(RequestTimeout.Max);
    }

    /// <summary>Writes a partition's lease together with others. Renewals do not wait for campaigns.</summary>
    public Task<string?> UpdateAsync(RecordUpdate update, bool isOwner, TimeSpan timeout) =>
        (isOwner ? _renewals : _campaigns).SendAsync(update.Key, update, timeout);

    /// <summary>Waits for a turn among the writes of partitions that cannot be combined.</summary>
    public async Task<IDisposable> EnterWriteQueueAsync(CancellationToken cancellationToken) =>
        await _writeQueue.TryEnterAsync(cancellationToken) ?? throw new OperationCanceledException(cancellationToken);

    public Task<string?> WriteAsync(string key, string value, string? expectedVersion, TimeSpan timeout) =>
        CallAsync(limit => _records.WriteAsync(key, value, expectedVersion, limit), timeout);

    /// <summary>Queries the server's time if <see cref="Time"/> is missing or out of date.</summary>
    public async Task SynchronizeTimeAsync()
    {
        if (Time.IsDue)
            Time.Record(await _timeRequest.JoinAsync(() => CallAsync(_records.GetTimeAsync, RequestTimeout.Max)));
    }

    public StoreUnavailableException CreateException(string problem, Exception? cause = null) =>
        new($"{Kind}: {problem}", cause);

    /// <summary>Refuses further requests, which ends the polling of campaigns that are still waiting.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Reads between 1 and 200 records with one request, without waiting for others.</summary>
    public async Task<IReadOnlyDictionary<string, StoredRecord>> SendReadAsync(
        IReadOnlyList<string> keys, TimeSpan timeout)
    {
        if (keys is not [var key])
            return await CallAsync(limit => _records.ReadManyAsync(keys, limit), timeout);
        var records = new Dictionary<string, StoredRecord>(1);
        if (await CallAsync(limit => _records.ReadAsync(key, limit), timeout) is { } record)
            records[key] = record;
        return records;
    }

    /// <summary>Updates between 1 and 200 records with one request, without waiting for others.</summary>
    public async Task<IReadOnlyDictionary<string, string>> SendUpdatesAsync(
        IReadOnlyList<RecordUpdate> updates, TimeSpan timeout)
    {
        if (updates is not [var (key, value, expected)])
            return await CallAsync(limit => _records.WriteManyAsync(updates, limit), timeout);
        var versions = new Dictionary<string, string>(1);
        if (await WriteAsync(key, value, expected, timeout) is { } version)
            versions[key] = version;
        return versions;
    }

    private Task<T> CallAsync<T>(Func<CancellationToken, ValueTask<T>> request, TimeSpan timeout) =>
        WaitAsync(SendAsync(request, timeout), timeout + ErrorGrace);

    private async Task<T> SendAsync<T>(Func<CancellationToken, ValueTask<T>> request, TimeSpan timeout)
    {
        if (_isClosed)
            throw CreateException("the store has been disposed");
        // Otherwise drivers would export a span for each poll, and a failed one for each conflict.
        using var untraced = Untraced.Start("request");
        using var limit = new CancellationTokenSource(timeout, Clock);
        try
        {
            return await request(limit.Token);
        }
        catch (Exception exception) when (exception is not StoreUnavailableException)
        {
            throw limit.IsCancellationRequested
                ? CreateTimeoutException(timeout)
                : CreateException($"{exception.GetType().Name}: {UntrustedText.Line(exception.Message)}", exception);
        }
    }

    private async Task<T> WaitAsync<T>(Task<T> request, TimeSpan timeout)
    {
        try
        {
            return await new ValueTask<T>(request).WithTimeout(timeout, Clock);
        }
        catch (TimeoutException)
        {
            throw CreateTimeoutException(timeout);
        }
    }

    private StoreUnavailableException CreateTimeoutException(TimeSpan timeout) => CreateException(
        string.Create(
            CultureInfo.InvariantCulture,
            $"the server did not respond within {timeout.TotalSeconds:0} s; check its load and the network"),
        new TimeoutException());
}
