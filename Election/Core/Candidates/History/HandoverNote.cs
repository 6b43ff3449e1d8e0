using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Stores;

namespace AspireElection.History;

/// <summary>
/// A ledger entry in which an outgoing leader records why its term ends. The successor needs it because the store shows
/// only that the lease was released.
/// </summary>
/// <param name="Term">The fencing token of the term that ends.</param>
/// <param name="Node">The node ID of the outgoing leader.</param>
/// <param name="Reason">Why the term ends, as a <see cref="Transition.Reason"/> value.</param>
/// <param name="At">When the leader's work was signaled to stop, by its wall clock. For display only.</param>
/// <param name="DrainMs">How long the leader's work took to stop, in milliseconds, or null if not yet known.</param>
internal sealed record HandoverNote(long Term, string Node, string Reason, DateTimeOffset At, double? DrainMs = null)
{
    /// <summary>
    /// The ledger key of the handover note written when draining starts. Each leader overwrites the previous note.
    /// </summary>
    public const string Key = ILedger.HandoverKey;

    /// <summary>
    /// The ledger key of the handover note written when the term ends. It is separate from <see cref="Key"/> because
    /// the writes of the two notes may be in flight together and arrive in either order.
    /// </summary>
    public const string EndKey = Key + "/end";

    /// <summary>Whether the leader exits instead of releasing its lease, which a follower sees as a failure.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Exits { get; init; }

    /// <summary>
    /// Returns the handover note of the latest term, preferring the one that includes the drain time.
    /// </summary>
    public static HandoverNote? Newest(IReadOnlyDictionary<string, string> written) =>
        ((string[])[Key, EndKey]).Where(written.ContainsKey).Select(k => FromJson(written[k])).OfType<HandoverNote>()
        .OrderBy(f => f.Term).ThenBy(f => f.DrainMs is not null).LastOrDefault();

    public string ToJson() => JsonSerializer.Serialize(this, HandoverNoteJson.Default.Note);

    /// <summary>
    /// Parses a handover note, or returns null if it is invalid, so that a corrupt note loses only the reason for the
    /// handover and not the history entry.
    /// </summary>
    public static HandoverNote? FromJson(string json) => UntrustedJson.Parse(json, HandoverNoteJson.Default.Note);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(HandoverNote), TypeInfoPropertyName = "Note")]
internal sealed partial class HandoverNoteJson : JsonSerializerContext;
