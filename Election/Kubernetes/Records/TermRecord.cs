using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Stores.Kubernetes;

/// <summary>The data of a term that does not fit in the fields of a Lease. It is stored as an annotation.</summary>
/// <param name="Version">The version of this format.</param>
/// <param name="Token">The fencing token.</param>
/// <param name="First">
/// The first fencing token since the Lease was created. A lower token belongs to a deleted Lease.
/// </param>
/// <param name="Holder">The candidate that the term belongs to.</param>
/// <param name="Address">The holder's URL, or null.</param>
/// <param name="Milliseconds">The exact lease duration. The Lease itself stores only whole seconds.</param>
/// <param name="Since">When the term started, for display.</param>
/// <param name="Transitions">
/// The Lease's transition count when the term started. A higher count means that another leader election library has
/// acquired the Lease.
/// </param>
/// <param name="Released">Whether the holder released the lease.</param>
/// <param name="Successor">The key of the waiter that the lease is reserved for; null if none was waiting.</param>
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

    private const int CurrentVersion = 1;

    /// <summary>A longer leader address would be unusable, so it is not stored in the Lease.</summary>
    private const int MaxAddressLength = 500;

    public static TermRecord Create(
        Candidacy candidacy, long token, long firstToken, DateTimeOffset since, int transitions) => new(
            CurrentVersion, token, firstToken, candidacy.Id,
            candidacy.Address is { Length: <= MaxAddressLength } address ? address : null,
            candidacy.LeaseDuration.TotalMilliseconds, since, transitions);

    /// <summary>The <c>holderIdentity</c> of the Lease, which other tools display.</summary>
    [JsonIgnore]
    public string Identity => $"{Holder.NodeId}_{Holder.Incarnation}";

    [JsonIgnore]
    public TimeSpan LeaseDuration => TimeSpan.FromMilliseconds(Milliseconds);

    /// <summary>
    /// Parses the term annotation. Returns null if it is missing or has an unknown format; callers then rely on the
    /// fields of the Lease.
    /// </summary>
    public static TermRecord? Parse(IDictionary<string, string>? annotations)
    {
        if (annotations is null || !annotations.TryGetValue(Annotation, out var text))
            return null;
        var record = UntrustedJson.Parse(text, LeaseJson.Default.TermRecord);
        return record
            is
        {
            Version: CurrentVersion,
            Token: > 0,
            Milliseconds: > 0 and <= int.MaxValue,
            Holder: { NodeId: not null, Incarnation: not null },
        }
            ? record
            : null;
    }

    public string ToJson() => JsonSerializer.Serialize(this, LeaseJson.Default.TermRecord);
}

/// <summary>The JSON serialization context for the annotations.</summary>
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
