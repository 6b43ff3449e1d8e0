using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Caching;

/// <summary>One type of a contract. Its name is not compared, because another project may give it another.</summary>
/// <param name="Parts">Its members, items, cases and derived types, by labels that all releases must share.</param>
/// <param name="Enum">Its numbers, if it is an enum.</param>
internal sealed record TypeDescription(Dictionary<string, PartDescription> Parts, EnumDescription? Enum);

/// <param name="Type">The index of the part's type in the description, because types can be recursive.</param>
/// <param name="Omits">The value that JSON omits, as <see cref="OmittedValues"/> names it, or null.</param>
internal sealed record PartDescription(int Type, string? Omits = null)
{
    /// <summary>Whether this build parses the part. It does not parse a computed property.</summary>
    [JsonIgnore]
    public bool IsRead { get; init; } = true;

    /// <summary>The part's name in messages if a writer must have it, or null if this build can do without.</summary>
    [JsonIgnore]
    public string? RequiredAs { get; init; }

    /// <summary>Returns the value that a member has in this build if JSON lacks it.</summary>
    [JsonIgnore]
    public Func<string?>? WhenAbsent { get; init; }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(List<TypeDescription>), TypeInfoPropertyName = "Types")]
internal sealed partial class DescriptionJson : JsonSerializerContext;
