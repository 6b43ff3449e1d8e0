using AspireElection.Stores.Records;
using AspireElection.Timing;

namespace AspireElection.Tests.Records;

/// <summary>An adapter like that of a SQL server: three connections, and 2 ms for each statement.</summary>
internal sealed class PooledRecordStore(IRecordStore records, TimeProvider clock) : IRecordStore
{
    private readonly Turnstile _connections = new(3);

    public async ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        await SendAsync();
        return await records.ReadAsync(key, cancellationToken);
    }

    public async ValueTask<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        await SendAsync();
        return await records.ReadManyAsync(keys, cancellationToken);
    }

    public async ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        await SendAsync();
        return await records.WriteAsync(key, value, expectedVersion, cancellationToken);
    }

    public async ValueTask<IReadOnlyDictionary<string, string>> WriteManyAsync(
        IReadOnlyList<RecordUpdate> updates, CancellationToken cancellationToken)
    {
        await SendAsync();
        return await records.WriteManyAsync(updates, cancellationToken);
    }

    private async Task SendAsync()
    {
        using var connection = await _connections.TryEnterAsync(default);
        await Task.Delay(TimeSpan.FromMilliseconds(2), clock);
    }
}
