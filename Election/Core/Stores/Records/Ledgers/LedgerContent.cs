using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores.Records;

/// <summary>The ledger record, with the term that last wrote to it.</summary>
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

    /// <summary>
    /// The keys whose current values are in <see cref="SeparateEntries"/>. <see cref="Values"/> has an earlier
    /// value of each, which applies if its entry is missing or damaged.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Separate { get; init; }

    public bool IsValid() =>
        Separate?.All(key => key is not null) != false &&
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
        return new(term.Token, term.Candidate.NodeId, term.Candidate.Incarnation, copy.Values, copy.Logs)
        {
            Separate = Separate,
        };
    }

    /// <summary>Sets a value, and whether later values of its key are in a separate record.</summary>
    public LedgerContent With(Term term, string key, string value, bool isSeparate) =>
        With(term, ledger => ledger.Values[key] = value) with
        {
            Separate = isSeparate ? [.. (Separate ?? []).Union([key])] : Separate?.Except([key]).ToList(),
        };

    public LedgerContent Without(Term term, string key) =>
        With(term, ledger => ledger.Values.Remove(key)) with { Separate = Separate?.Except([key]).ToList() };

    /// <summary>Returns this content, unless the write that has produced it breaks <see cref="LedgerQuota"/>.</summary>
    /// <exception cref="ArgumentException">The write is refused.</exception>
    public LedgerContent WithinQuota(string election, LedgerName written, LedgerContent before)
    {
        if (!LedgerQuota.Applies(election, written) || !LedgerQuota.ExceedsGuarantee(new(Values, Logs)))
            return this;

        // A new term's name is no growth of the application's values.
        var size = Measure();
        var isRefused = LedgerQuota.ReachesReserve(size, RecordFormat.MaxLength) &&
            size > (this with { Values = before.Values, Logs = before.Logs }).Measure();
        return isRefused ? throw LedgerQuota.CreateException(election, size, RecordFormat.MaxLength) : this;
    }

    private int Measure() => JsonSerializer.SerializeToUtf8Bytes(this, RecordJson.Default.LedgerContent).Length;
}
