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

    /// <param name="term">The writer.</param>
    /// <param name="key">The key in the ledger.</param>
    /// <param name="value">The new value, or null to keep the stored one.</param>
    /// <param name="cancellationToken">Prevents further writes.</param>
    /// <returns>False if the term is stale.</returns>
    public async Task<bool> TryWriteAsync(Term term, string key, string? value, CancellationToken cancellationToken) =>
        (await new SharedRecord<EntryContent>(client, NameOf(key)) { ReadsImmediately = true }.UpdateAsync(
            entry => entry.Rejects(term) ? null : EntryContent.Of(term, value ?? entry.Value),
            UpdateMode.Contended,
            RequestTimeout.Max,
            cancellationToken)).IsWritten;

    /// <summary>Makes the entries refuse earlier terms. Returns false if this term is stale.</summary>
    public async Task<bool> TryFenceAsync(Term term, IEnumerable<string> keys, CancellationToken cancellationToken)
    {
        foreach (var batch in keys.Chunk(BatchSize))
        {
            cancellationToken.ThrowIfCancellationRequested();
            List<RecordUpdate> updates =
            [
                .. from entry in await ReadBatchAsync(batch)
                   where entry.Envelope?.Content.Rejects(term) == false
                   select new RecordUpdate(KeyOf(entry.Key), Fence(entry.Envelope!), entry.Version),
            ];
            var written = updates.Count > 0 ? await client.SendUpdatesAsync(updates, RequestTimeout.Max) : null;
            foreach (var key in batch.Where(key => written?.ContainsKey(KeyOf(key)) != true))
            {
                if (!await TryWriteAsync(term, key, null, cancellationToken))
                    return false;
            }
        }

        return true;

        string Fence(Envelope<EntryContent> old) => RecordFormat.Serialize(new Envelope<EntryContent>(
            RecordFormat.Current, old.Sequence + 1, client.CreateId(), EntryContent.Of(term, old.Content.Value)));
    }

    private async Task<IEnumerable<(string Key, string Version, Envelope<EntryContent>? Envelope)>> ReadBatchAsync(
        string[] keys)
    {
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
