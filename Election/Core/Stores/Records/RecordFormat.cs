using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AspireElection.Stores.Records;

/// <summary>The content of a record.</summary>
internal interface IRecordContent<TSelf>
    where TSelf : class, IRecordContent<TSelf>
{
    /// <summary>The last segment of the record's key.</summary>
    static abstract string Name { get; }

    static abstract JsonTypeInfo<Envelope<TSelf>> TypeInfo { get; }

    /// <summary>The content of a record that does not exist.</summary>
    static abstract TSelf Empty { get; }

    /// <summary>What an operator can do about a damaged record, or null if it may simply be overwritten.</summary>
    static abstract string? Remedy { get; }

    /// <summary>Checks what the JSON parser cannot, such as ranges and null elements.</summary>
    bool IsValid();
}

/// <summary>The stored form of every record.</summary>
/// <param name="Format">The version of the format.</param>
/// <param name="Sequence">
/// The number of writes since the record was created. It orders responses that overtake each other, which opaque
/// versions cannot.
/// </param>
/// <param name="WriteId">A random ID, by which a writer that got no response recognizes its write.</param>
/// <param name="Content">The lease, the members, the ledger or one of its entries.</param>
internal sealed record Envelope<T>(int Format, long Sequence, string WriteId, T Content);

/// <summary>Converts records to and from JSON.</summary>
internal static class RecordFormat
{
    public const int Current = 1;

    public const int MaxLength = 2 * 1024 * 1024;

    /// <exception cref="ArgumentException">The record is too long.</exception>
    public static string Serialize<T>(Envelope<T> envelope)
        where T : class, IRecordContent<T>
    {
        // The default encoder escapes everything but ASCII, so the server's character set does not matter.
        var text = JsonSerializer.Serialize(envelope, T.TypeInfo);
        return text.Length <= MaxLength
            ? text
            : throw new ArgumentException(FormattableString.Invariant(
                $"An election's {T.Name} record is limited to {MaxLength:N0} characters of JSON, but this write ") +
                FormattableString.Invariant($"would make it {text.Length:N0}; store less data in it."));
    }

    /// <summary>Returns null if the text is not a valid record in the current format.</summary>
    public static Envelope<T>? Parse<T>(string text)
        where T : class, IRecordContent<T> =>
        UntrustedJson.Parse(text, T.TypeInfo) is { Format: Current, Content: not null } envelope &&
        envelope.Content.IsValid()
            ? envelope
            : null;

    /// <summary>Returns the format version that the text declares, or null if it declares none.</summary>
    public static int? FormatOf(string text) => UntrustedJson.Parse(text, RecordJson.Default.FormatHeader)?.Format;
}

internal sealed record FormatHeader(int Format);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(FormatHeader))]
[JsonSerializable(typeof(Envelope<LeaseContent>))]
[JsonSerializable(typeof(Envelope<MembersContent>))]
[JsonSerializable(typeof(Envelope<LedgerContent>))]
[JsonSerializable(typeof(Envelope<EntryContent>))]
internal sealed partial class RecordJson : JsonSerializerContext;
