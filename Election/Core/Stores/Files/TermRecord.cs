using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Stores.Files;

/// <summary>The content of a term file. Only the candidate that created the file writes it.</summary>
/// <param name="Version">
/// Incremented on every rewrite of the term file, so that observers can detect each renewal.
/// </param>
/// <param name="Token">The fencing token.</param>
/// <param name="Node">The holder's node ID.</param>
/// <param name="Incarnation">The holder's incarnation.</param>
/// <param name="Address">The holder's URL, or null.</param>
/// <param name="Lease">
/// The lease duration, which each observer measures from when it first sees this version of the term file.
/// </param>
/// <param name="Since">When the term was granted. For display only.</param>
/// <param name="Released">Whether the lease was released.</param>
/// <param name="Successor">
/// The name of the waiter file for which the lease is reserved, or null if no candidate was waiting.
/// </param>
internal sealed record TermRecord(
    long Version,
    long Token,
    string Node,
    string Incarnation,
    string? Address,
    TimeSpan Lease,
    DateTimeOffset Since,
    bool Released = false,
    string? Successor = null)
{
    public Leader Leader => new(Node, Incarnation, Address, Token, Since);

    public bool Matches(CandidateId id) => Node == id.NodeId && Incarnation == id.Incarnation;

    public bool IsHeldUnder(Term term) => !Released && Token == term.Token && Matches(term.Candidate);

    /// <summary>
    /// Parses a term file, or returns null if its creator died or was suspended before writing it. Such a file grants
    /// no lease, and each observer waits its own lease duration before replacing it.
    /// </summary>
    public static TermRecord? Parse(string text) =>
        UntrustedJson.Parse(text, FileJson.Default.TermRecord) is { Lease.Ticks: > 0 } record ? record : null;

    public string ToText() => JsonSerializer.Serialize(this, FileJson.Default.TermRecord);
}

/// <summary>The JSON formats of the store's files.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TermRecord))]
[JsonSerializable(typeof(Member))]
[JsonSerializable(typeof(LedgerDocument))]
internal sealed partial class FileJson : JsonSerializerContext;
