using System.Globalization;
using AspireElection.Stores.Records;

namespace AspireElection.Tests.Records;

/// <summary>A typical mistake in an adapter.</summary>
public enum AdapterDefect
{
    None,
    ThrowsForMissingRecord,
    ThrowsForConflict,
    CreateOverwrites,
    UpdateCreates,
    IgnoresVersion,
    ChecksThenWrites,
    WritesDespiteConflict,
    CachesReads,
    QuotesVersionOnRead,
    IgnoresCase,
    ReplacesDots,
    TrimsLeadingDots,
    TruncatesKeys,
    TruncatesValues,
    ConstantVersion,
    CountsVersions,
    ReadsOnePage,
    ReadsAllRecords,
    ReturnsLocalTimeAsUtc,
}

/// <summary>A client of records in memory that has one defect.</summary>
internal sealed class DefectiveRecordStore(Dictionary<string, StoredRecord> records, AdapterDefect defect)
    : IRecordStore
{
    /// <summary>The simulated round trip between a check and a write that are sent separately.</summary>
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<string, StoredRecord?> _cache = [];

    public ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        var record = Find(key);
        return new(defect switch
        {
            AdapterDefect.ThrowsForMissingRecord when record is null => throw new KeyNotFoundException(),
            AdapterDefect.CachesReads => _cache.TryAdd(key, record) ? record : _cache[key],
            AdapterDefect.QuotesVersionOnRead when record != null => record with { Version = $"\"{record.Version}\"" },
            _ => record,
        });
    }

    public async ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        if (defect == AdapterDefect.ChecksThenWrites)
        {
            var matches = Matches(Find(key), expectedVersion);
            await Task.Delay(Latency, cancellationToken);
            return matches ? Store(key, value) : null;
        }

        lock (records)
        {
            if (Matches(Find(key), expectedVersion))
                return Store(key, value);
            if (defect == AdapterDefect.WritesDespiteConflict)
                Store(key, value);
            return defect == AdapterDefect.ThrowsForConflict ? throw new IOException("412 Precondition Failed") : null;
        }
    }

    public ValueTask<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        new((defect == AdapterDefect.ReadsAllRecords ? records.Keys : keys.Where(key => Find(key) is not null))
            .Take(defect == AdapterDefect.ReadsOnePage ? 100 : int.MaxValue)
            .ToDictionary(key => key, key => Find(key)!));

    public ValueTask<DateTimeOffset?> GetTimeAsync(CancellationToken cancellationToken) =>
        new(DateTimeOffset.UtcNow.AddHours(defect == AdapterDefect.ReturnsLocalTimeAsUtc ? 1 : 0));

    private bool Matches(StoredRecord? current, string? expectedVersion) => defect switch
    {
        AdapterDefect.CreateOverwrites when expectedVersion is null => true,
        AdapterDefect.UpdateCreates when current is null => true,
        AdapterDefect.IgnoresVersion => (current is null) == (expectedVersion is null),
        _ => current?.Version == expectedVersion,
    };

    private StoredRecord? Find(string key)
    {
        lock (records)
            return records.GetValueOrDefault(Normalize(key));
    }

    private string Store(string key, string value)
    {
        var version = defect switch
        {
            AdapterDefect.ConstantVersion => "1",
            AdapterDefect.CountsVersions => $"{int.Parse(Find(key)?.Version ?? "0", CultureInfo.InvariantCulture) + 1}",
            _ => Guid.NewGuid().ToString(),
        };
        var stored = defect == AdapterDefect.TruncatesValues ? Truncate(value, ushort.MaxValue) : value;
        lock (records)
            records[Normalize(key)] = new StoredRecord(stored, version);
        return version;
    }

    private string Normalize(string key) => defect switch
    {
        AdapterDefect.IgnoresCase => key.ToUpperInvariant(),
        AdapterDefect.ReplacesDots => key.Replace('.', '_'),
        AdapterDefect.TrimsLeadingDots => key.TrimStart('.'),
        AdapterDefect.TruncatesKeys => Truncate(key, 128),
        _ => key,
    };

    private static string Truncate(string text, int length) => text[..Math.Min(text.Length, length)];
}
