using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>A record store in memory, with only the two required methods.</summary>
internal sealed class MemoryRecordStore : IRecordStore
{
    private readonly Dictionary<string, StoredRecord> _records = [];

    public IReadOnlyList<string> Keys
    {
        get
        {
            lock (_records)
                return [.. _records.Keys];
        }
    }

    public string? this[string key]
    {
        get
        {
            lock (_records)
                return _records.GetValueOrDefault(key)?.Value;
        }

        set
        {
            lock (_records)
                _records[key] = new StoredRecord(value!, Guid.NewGuid().ToString());
        }
    }

    public ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        lock (_records)
            return new(_records.GetValueOrDefault(key));
    }

    public ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        lock (_records)
        {
            if (_records.GetValueOrDefault(key)?.Version != expectedVersion)
                return default;
            this[key] = value;
            return new(_records[key].Version);
        }
    }

    public void Delete(string key)
    {
        lock (_records)
            _records.Remove(key);
    }

    public Task WipeAsync()
    {
        lock (_records)
            _records.Clear();
        return Task.CompletedTask;
    }
}
