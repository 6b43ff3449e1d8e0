using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores.Records;

/// <summary>One of the <see cref="SeparateEntries"/>, with the term that last wrote to it or fenced it.</summary>
internal sealed record EntryContent(
    long Token,
    string NodeId,
    string Incarnation,
    [property: JsonConverter(typeof(CompressedText))] string? Value) : IRecordContent<EntryContent>
{
    public static string Name => "entry";

    public static JsonTypeInfo<Envelope<EntryContent>> TypeInfo => RecordJson.Default.EnvelopeEntryContent;

    public static EntryContent Empty { get; } = new(0, string.Empty, string.Empty, null);

    /// <summary>The ledger record has an earlier copy, and the next write replaces the damaged one.</summary>
    public static string? Remedy => null;

    public static EntryContent Of(Term term, string? value) =>
        new(term.Token, term.Candidate.NodeId, term.Candidate.Incarnation, value);

    public bool IsValid() => Token is >= 0 and <= FencingToken.Max;

    public bool Rejects(Term term) =>
        Token > term.Token || (Token == term.Token && new CandidateId(NodeId, Incarnation) != term.Candidate);
}
