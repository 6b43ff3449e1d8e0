using AspireElection.Stores.Records;

namespace AspireElection.Conformance;

/// <summary>Calls an adapter with a timeout, and states the broken rule when its response is wrong.</summary>
internal sealed class AdapterProbe(IRecordStore adapter, TimeSpan timeout) : IAsyncDisposable
{
    private const int MaxShownLength = 60;

    /// <summary>Returns a new value, because an adapter may rely on no two writes having the same one.</summary>
    public static string NewValue() => $"{{\"id\":\"{Guid.NewGuid():N}\"}}";

    /// <summary>Fails with the rule and both records if they differ.</summary>
    public static void AssertRecord(StoredRecord? expected, StoredRecord? actual, string key, string rule)
    {
        if (expected != actual)
            Assert.Fail($"{rule}\nKey:      {key}\nExpected: {Describe(expected)}\nActual:   {Describe(actual)}");
    }

    /// <summary>Creates a record that does not exist yet.</summary>
    public Task<StoredRecord> CreateAsync(
        string key, string rule = "WriteAsync must create a missing record if expectedVersion is null.") =>
        WriteAsync(key, NewValue(), null, rule);

    /// <summary>Replaces a record, given its current version.</summary>
    public Task<StoredRecord> UpdateAsync(string key, StoredRecord current, string? value = null) => WriteAsync(
        key,
        value ?? NewValue(),
        current.Version,
        "WriteAsync must replace a record if expectedVersion is the version that the last write returned.");

    /// <summary>Returns the written record, or null if the adapter reports a conflict.</summary>
    public async Task<StoredRecord?> TryWriteAsync(string key, string value, string? expectedVersion) =>
        await CallAsync(
            nameof(adapter.WriteAsync),
            token => adapter.WriteAsync(key, value, expectedVersion, token),
            "It must report a conflict by returning null, and accept every valid key and value.") is { } version
            ? new StoredRecord(value, version)
            : null;

    /// <summary>Asserts that a write reports a conflict and leaves the record as it is.</summary>
    public async Task AssertConflictAsync(string key, string? expectedVersion, StoredRecord? current, string rule)
    {
        if (await TryWriteAsync(key, NewValue(), expectedVersion) is { } written)
            Assert.Fail($"{rule} It returned the version '{written.Version}'.");
        await AssertReadAsync(key, current, "WriteAsync must not change a record if it returns null.");
    }

    public async Task AssertReadAsync(string key, StoredRecord? expected, string rule) => AssertRecord(
        expected,
        await CallAsync(
            nameof(adapter.ReadAsync),
            token => adapter.ReadAsync(key, token),
            "It must report a missing record by returning null, and accept every valid key."),
        key,
        rule);

    public Task<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(IReadOnlyList<string> keys) => CallAsync(
        nameof(adapter.ReadManyAsync),
        token => adapter.ReadManyAsync(keys, token),
        "It must accept 200 keys, and omit those that have no record.");

    public Task<IReadOnlyDictionary<string, string>> WriteManyAsync(IReadOnlyList<RecordUpdate> updates) => CallAsync(
        nameof(adapter.WriteManyAsync),
        token => adapter.WriteManyAsync(updates, token),
        "It must omit a record whose condition fails, and still write the others.");

    public Task<DateTimeOffset?> GetTimeAsync() => CallAsync(
        nameof(adapter.GetTimeAsync), adapter.GetTimeAsync, "It must return null if the server has no clock.");

    public async ValueTask DisposeAsync()
    {
        if (adapter is IAsyncDisposable disposable)
            await disposable.DisposeAsync();
        else
            (adapter as IDisposable)?.Dispose();
    }

    private static string Describe(StoredRecord? record)
    {
        if (record is null)
            return "no record";

        var shown = record.Value.Length > MaxShownLength ? $"{record.Value[..MaxShownLength]}..." : record.Value;
        return $"version '{record.Version}', {record.Value.Length} characters: {shown}";
    }

    private async Task<StoredRecord> WriteAsync(string key, string value, string? expectedVersion, string rule)
    {
        var written = await TryWriteAsync(key, value, expectedVersion);
        Assert.True(written is not null, $"{rule} It returned null for the key '{key}'.");
        return written;
    }

    private async Task<T> CallAsync<T>(string method, Func<CancellationToken, ValueTask<T>> call, string rule)
    {
        using var limit = new CancellationTokenSource(timeout);
        var token = limit.Token;
        try
        {
            // The thread pool makes concurrent calls overlap even if the adapter completes them synchronously.
            return await Task.Run(async () => await call(token), token).WaitAsync(token);
        }
        catch (Exception exception) when (token.IsCancellationRequested)
        {
            throw new TimeoutException($"{method} did not complete within {timeout.TotalSeconds} s.", exception);
        }
        catch (Exception exception)
        {
            throw new InvalidOperationException($"{method} threw {exception.GetType().Name}. {rule}", exception);
        }
    }
}
