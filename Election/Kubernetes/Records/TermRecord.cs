using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Stores.Kubernetes;

/// <summary>What the fields of a Lease cannot carry of a term; its annotation.</summary>
/// <param name="Version">Of this form.</param>
/// <param name="Token">The fencing token.</param>
/// <param name="First">The first token since the Lease was made: an older one is of a Lease that was deleted.</param>
/// <param name="Holder">Whose term it is.</param>
/// <param name="Address">The holder's URL, or null.</param>
/// <param name="Milliseconds">How long a silent holder keeps the seat; the Lease knows whole seconds.</param>
/// <param name="Since">When the term began, for people.</param>
/// <param name="Transitions">As the Lease counted them when the term began: once it counts more, another elector holds it.</param>
/// <param name="Released">It was given back.</param>
/// <param name="Successor">The place in line that may take the seat first; null when nobody waited.</param>
internal sealed record TermRecord(
    int Version,
    long Token,
    long First,
    CandidateId Holder,
    string? Address,
    double Milliseconds,
    DateTimeOffset Since,
    int Transitions,
    bool Released = false,
    string? Successor = null)
{
    public const string Annotation = "aspire-election/term";

    private const int Known = 1;

    /// <summary>What is longer would be no address that anybody can use.</summary>
    private const int LongestAddress = 500;

    public static TermRecord New(
        Candidacy candidacy, long token, long first, DateTimeOffset since, int transitions) => new(
            Known, token, first, candidacy.Id, candidacy.Address is { Length: <= LongestAddress } address ? address : null,
            candidacy.LeaseDuration.TotalMilliseconds, since, transitions);

    /// <summary>What the Lease calls its holder: others show it.</summary>
    [JsonIgnore]
    public string Identity => $"{Holder.NodeId}_{Holder.Incarnation}";

    [JsonIgnore]
    public TimeSpan Lease => TimeSpan.FromMilliseconds(Milliseconds);

    /// <summary>Null where there is none, or one of another form: the fields of the Lease have to do then.</summary>
    public static TermRecord? Parse(IDictionary<string, string>? annotations)
    {
        if (annotations is null || !annotations.TryGetValue(Annotation, out var text))
            return null;
        var record = ForeignJson.Parse(text, LeaseJson.Default.TermRecord);
        return record is { Version: Known, Token: > 0, Milliseconds: > 0 and <= int.MaxValue, Holder: { NodeId: not null, Incarnation: not null } } ? record : null;
    }

    public string ToText() => JsonSerializer.Serialize(this, LeaseJson.Default.TermRecord);
}

/// <summary>The shapes of the annotations.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TermRecord))]
[JsonSerializable(typeof(Member))]
[JsonSerializable(typeof(Waiter))]
[JsonSerializable(typeof(LedgerText))]
internal sealed partial class LeaseJson : JsonSerializerContext;
