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

    /// <summary>Returns this content with a new last writer.</summary>
    public LedgerContent With(Term term) =>
        this with { Token = term.Token, NodeId = term.Candidate.NodeId, Incarnation = term.Candidate.Incarnation };

    /// <summary>Applies writes of one term to a copy. Each decides where the later values of its key are.</summary>
    /// <exception cref="ArgumentException">The writes break <see cref="LedgerQuota"/>.</exception>
    public LedgerContent With(IReadOnlyList<LedgerWrite> writes)
    {
        var copy = new LedgerDocument(new(Values), Logs.ToDictionary(log => log.Key, log => log.Value.ToList()));
        foreach (var write in writes)
            write.ApplyTo(copy);

        var replacing = writes.Where(write => write.Kind is LedgerWriteKind.Set or LedgerWriteKind.Delete);
        var separate = Separate?.Except(replacing.Select(write => write.Target.Name));
        if (writes[0].Kind == LedgerWriteKind.SetSeparately)
            separate = (separate ?? []).Union(writes.Select(write => write.Target.Name));

        // A new term's name is no growth of the application's values.
        var before = With(writes[0].Term);
        var after = before with { Values = copy.Values, Logs = copy.Logs, Separate = separate?.ToList() };
        LedgerQuota.Enforce(writes, copy, RecordFormat.MaxLength, after.Measure, before.Measure);
        return after;
    }

    private long Measure() => JsonSerializer.SerializeToUtf8Bytes(this, RecordJson.Default.LedgerContent).Length;
}
