using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores.Records;

/// <summary>
/// Stores the ledger of an election and the term that last wrote to it in one record, so that the fence is checked
/// atomically with each write.
/// </summary>
internal sealed class RecordLedger(RecordClient client, string election)
{
    private readonly SharedRecord<LedgerContent> _record = new(client, election);
    private readonly WriteQueue _writes = new();

    public async Task<LedgerDocument> ReadAsync()
    {
        var content = (await _record.ReadAsync(RequestTimeout.Max)).Content;
        return new LedgerDocument(content.Values, content.Logs);
    }

    /// <remarks>
    /// Each write starts with a read. A stale leader that wrote from its cache in a tight loop would change the record
    /// between every read and write of its successor, which could then never fence it off.
    /// </remarks>
    /// <returns>False if the term is stale.</returns>
    public async Task<bool> TryWriteAsync(
        Term term, Action<LedgerDocument> change, CancellationToken cancellationToken) =>
        (await _writes.RunAsync(() => _record.UpdateAsync(
            content => content.Rejects(term) ? null : content.With(term, change),
            UpdateMode.Contended,
            RequestTimeout.Max,
            cancellationToken))).IsWritten;
}

internal sealed record LedgerContent(
    long Token,
    string NodeId,
    string Incarnation,
    Dictionary<string, string> Values,
    Dictionary<string, List<string>> Logs) : IRecordContent<LedgerContent>
{
    public static string Name => "ledger";

    public static JsonTypeInfo<Envelope<LedgerContent>> TypeInfo => RecordJson.Default.EnvelopeLedgerContent;

    public static LedgerContent Empty { get; } = new(0, string.Empty, string.Empty, [], []);

    public static string Remedy =>
        "restore it from a backup, or delete it to start with an empty ledger, in which case completed jobs run again";

    public bool IsValid() =>
        Token is >= 0 and <= FencingToken.Max &&
        Values.Values.All(value => value is not null) &&
        Logs.Values.All(log => log?.TrueForAll(entry => entry is not null) == true);

    public bool Rejects(Term term) =>
        Token > term.Token || (Token == term.Token && new CandidateId(NodeId, Incarnation) != term.Candidate);

    /// <summary>Applies the change to a copy, because the cached record must survive a failed write.</summary>
    public LedgerContent With(Term term, Action<LedgerDocument> change)
    {
        var copy = new LedgerDocument(new(Values), Logs.ToDictionary(log => log.Key, log => log.Value.ToList()));
        change(copy);
        return new(term.Token, term.Candidate.NodeId, term.Candidate.Incarnation, copy.Values, copy.Logs);
    }
}
