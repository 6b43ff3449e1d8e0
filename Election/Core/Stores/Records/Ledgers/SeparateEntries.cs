using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores.Records;

/// <summary>
/// Keeps often written values of a ledger in one record each, so that the cost of a write does not depend on the other
/// values. Each record has its own fence.
/// </summary>
internal sealed class SeparateEntries(RecordClient client, string election)
{
    /// <summary>This many job histories stay far below a server's limit for one statement.</summary>
    private const int BatchSize = 50;

    /// <summary>More concurrent requests would only wait for a turn, in front of those of other elections.</summary>
    private const int MaxSingleWrites = 4;

    /// <summary>Omits the keys whose records are missing or damaged.</summary>
    public async Task<Dictionary<string, string>> ReadAsync(IEnumerable<string> keys)
    {
        Dictionary<string, string> values = [];
        foreach (var batch in keys.Chunk(BatchSize))
        {
            foreach (var entry in await ReadBatchAsync(batch))
            {
                if (entry.Envelope?.Content.Value is { } value)
                    values[entry.Key] = value;
            }
        }

        return values;
    }

    /// <summary>Makes the entries refuse earlier terms.</summary>
    /// <exception cref="StaleTermException">This term is stale.</exception>
    public Task FenceAsync(Term term, IEnumerable<string> keys, CancellationToken cancellationToken) =>
        WriteAsync(term, keys.Select(key => new EntryChange(key, null)), static _ => { }, cancellationToken);

    /// <param name="term">The writer.</param>
    /// <param name="changes">The changes, with distinct keys.</param>
    /// <param name="onWritten">Called with each key whose write the server has acknowledged.</param>
    /// <param name="cancellationToken">Prevents further writes.</param>
    /// <exception cref="StaleTermException">The term is stale.</exception>
    public async Task WriteAsync(
        Term term, IEnumerable<EntryChange> changes, Action<string> onWritten, CancellationToken cancellationToken)
    {
        foreach (var batch in changes.Chunk(BatchSize))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var written = batch.Length > 1 ? await UpdateTogetherAsync(term, batch) : [];
            written.ForEach(onWritten);
            // An adapter creates records one at a time, and a conflict needs a new read.
            foreach (var rest in batch.ExceptBy(written, change => change.Key).Chunk(MaxSingleWrites))
                await Task.WhenAll(rest.Select(WriteOneAsync));
        }

        async Task WriteOneAsync(EntryChange change)
        {
            var record = new SharedRecord<EntryContent>(client, NameOf(change.Key)) { ReadsImmediately = true };
            var result = await record.UpdateAsync(
                entry => entry.Rejects(term) ? null : change.ApplyTo(entry, term),
                UpdateMode.Contended,
                RequestTimeout.Max,
                cancellationToken);
            if (!result.IsWritten)
                throw new StaleTermException(term);

            onWritten(change.Key);
        }
    }

    /// <summary>Updates the entries that exist and accept the term, and returns the keys that were written.</summary>
    private async Task<List<string>> UpdateTogetherAsync(Term term, EntryChange[] changes)
    {
        var byKey = changes.ToDictionary(change => change.Key);
        List<RecordUpdate> updates =
        [
            .. from entry in await ReadBatchAsync([.. byKey.Keys])
               where entry.Envelope?.Content.Rejects(term) == false
               select new RecordUpdate(KeyOf(entry.Key), Serialize(entry.Envelope!, byKey[entry.Key]), entry.Version),
        ];
        if (updates.Count == 0)
            return [];

        using var turn = await client.EnterLedgerQueueAsync();
        var versions = await client.SendUpdatesAsync(updates, RequestTimeout.Max);
        return [.. byKey.Keys.Where(key => versions.ContainsKey(KeyOf(key)))];

        string Serialize(Envelope<EntryContent> old, EntryChange change) => RecordFormat.Serialize(
            new Envelope<EntryContent>(
                RecordFormat.Current, old.Sequence + 1, client.CreateId(), change.ApplyTo(old.Content, term)));
    }

    private async Task<IEnumerable<(string Key, string Version, Envelope<EntryContent>? Envelope)>> ReadBatchAsync(
        string[] keys)
    {
        using var turn = await client.EnterLedgerQueueAsync();
        var records = await client.SendReadAsync([.. keys.Select(KeyOf).Distinct()], RequestTimeout.Max);
        return from key in keys
               let record = records.GetValueOrDefault(KeyOf(key))
               where record is not null
               select (key, record.Version, RecordFormat.Parse<EntryContent>(record.Value));
    }

    /// <summary>A ledger's keys can have any length and characters, unlike those of records.</summary>
    private string NameOf(string key) =>
        $"{election}.{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)), 0, 10)}";

    private string KeyOf(string key) => $"{NameOf(key)}.{EntryContent.Name}";
}

/// <param name="Key">The key in the ledger.</param>
/// <param name="Value">The new value, or null to keep the stored one.</param>
internal sealed record EntryChange(string Key, string? Value)
{
    public EntryContent ApplyTo(EntryContent entry, Term term) => EntryContent.Of(term, Value ?? entry.Value);
}
