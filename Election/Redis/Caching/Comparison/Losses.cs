using System.Text.Json;
using System.Text.Json.Nodes;

namespace AspireElection.Caching;

/// <summary>Describes each kind of difference and its remedy, or returns null for an accepted place.</summary>
/// <remarks>A place is a member, such as <c>Product.Category</c>, or the type of the whole value.</remarks>
internal sealed class Losses(ICollection<string> accepted)
{
    public static Losses Strict { get; } = new([]);

    public bool IsAccepted(string place) => accepted.Contains(place);

    public string? Changed(string place) => Describe(
        place,
        "is not restored as it was loaded. Use a public property with a setter or a constructor parameter, and a " +
        "type that JSON preserves.");

    public string? Ignored(string place) => Describe(
        place, "is ignored by JSON, so readers would not get its loaded value. Select the data into a record.");

    public string? Comparer(string place) =>
        Describe(place, "loses its comparer. Share a list, and build the lookup from it in the constructor.");

    public string? ChangedNode(string place) => Describe(
        place,
        "holds a JsonNode that is restored with other content, or whose keys treat case differently. Use a " +
        "JsonElement.");

    public string? TupleFields(string place, Type tuple) =>
        Describe(place, $"loses the fields of {Members.NameOf(tuple)}. Set IncludeFields in the JSON contract.");

    public string? OtherType(string place, object loaded, object copy)
    {
        var remedy = copy is JsonElement or JsonNode
            ? "Declare its actual type."
            : "Declare it with [JsonDerivedType] and a discriminator on the base type.";
        return Describe(place, $"holds the type {NameOf(loaded)}, which is restored as {NameOf(copy)}. {remedy}");
    }

    public string? Split(string place, object loaded) => Describe(
        place,
        $"refers to an instance of {NameOf(loaded)} that is also used elsewhere, and readers would get a separate " +
        "one that is not equal to it. Refer to it by its ID, or give its type value equality.");

    public string? LostConstant(string place, object loaded) => Describe(
        place,
        $"refers to a static instance of {NameOf(loaded)}, and readers would get a separate one that is not equal " +
        "to it. Add a JSON converter that returns the static instance, or give its type value equality.");

    private static string NameOf(object value) => Members.NameOf(Members.TypeOf(value));

    private string? Describe(string place, string problem) => IsAccepted(place)
        ? null
        : $"{place} {problem} To accept this loss, call options.LossyMembers.Add(\"{place}\").";
}
