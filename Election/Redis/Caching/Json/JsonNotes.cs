namespace AspireElection.Caching;

/// <summary>What a reader must know about a value, but its JSON does not say. It is stored with the version.</summary>
/// <param name="Contract">The <see cref="ContractDescription"/>, which a value of an earlier release lacks.</param>
/// <param name="Enums">The names of the enums' numbers, as <see cref="EnumNames"/> formats them, or null.</param>
/// <param name="HasCaseSensitiveNodes">Whether the keys of a <c>JsonNode</c> must not ignore case.</param>
internal sealed record JsonNotes(string? Contract, string? Enums, bool HasCaseSensitiveNodes)
{
    public static JsonNotes None { get; } = new(Contract: null, Enums: null, HasCaseSensitiveNodes: false);
}
