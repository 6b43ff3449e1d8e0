using System.Globalization;

namespace AspireElection.Caching;

/// <summary>
/// Describes one write of a shared value, as <c>TERM:WRITE:REQUEST:BYTES:LIFETIME_MS</c> and optional fields,
/// which a reader ignores unless it knows them. A value of an earlier release may have only the first two.
/// </summary>
/// <param name="Term">The fencing token of the writer.</param>
/// <param name="Write">Increases within the term.</param>
internal sealed record CacheVersion(long Term, long Write)
{
    private const string LossyMark = "lossy";
    private const string RepeatsMark = "repeats";
    private const string CaseMark = "case";
    private const string DifferencePrefix = "difference=";
    private const string ContractPrefix = "contract=";
    private const string EnumsPrefix = "enums=";

    /// <summary>Precedes every write.</summary>
    public static CacheVersion None { get; } = new(0, 0);

    /// <summary>The ID of a run request that was stored before the load began, or 0 if none is known.</summary>
    public long Request { get; init; }

    /// <summary>The length of the JSON in bytes.</summary>
    public long? Size { get; init; }

    /// <summary>The writer's maximum age, which gives the value's age from its remaining time.</summary>
    public TimeSpan? Lifetime { get; init; }

    /// <summary>Whether the JSON lacks something that the loader returned.</summary>
    public bool IsLossy { get; init; }

    /// <summary>Whether a lossy value's JSON has all the data, and only turns one instance into several.</summary>
    public bool OnlyRepeatsInstance { get; init; }

    /// <summary>What the JSON lacks, for the error of a replica that cannot load for itself.</summary>
    public string? Difference { get; init; }

    /// <summary>Complete only if the version was read together with the JSON.</summary>
    public JsonNotes Notes { get; init; } = JsonNotes.None;

    public static CacheVersion Parse(string text)
    {
        var fields = text.Split(':');
        return new(Number(0) ?? 0, Number(1) ?? 0)
        {
            Request = Number(2) ?? 0,
            Size = Number(3),
            Lifetime = Number(4) is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null,
            IsLossy = fields.Contains(LossyMark),
            OnlyRepeatsInstance = fields.Contains(RepeatsMark),
            Difference = After(DifferencePrefix) is { } escaped ? Uri.UnescapeDataString(escaped) : null,
            Notes = new(After(ContractPrefix), After(EnumsPrefix), fields.Contains(CaseMark)),
        };

        string? After(string prefix) =>
            fields.FirstOrDefault(field => field.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];

        long? Number(int index) =>
            long.TryParse(fields.ElementAtOrDefault(index), CultureInfo.InvariantCulture, out var n) ? n : null;
    }

    public bool IsSameWriteAs(CacheVersion? other) => Term == other?.Term && Write == other.Write;

    public bool IsWrittenBefore(CacheVersion other) => Term < other.Term || (Term == other.Term && Write < other.Write);

    /// <summary>Whether this value was written before the other, or may lack a refresh that the other has.</summary>
    public bool IsOlderThan(CacheVersion other) => IsWrittenBefore(other) || Request < other.Request;

    public override string ToString()
    {
        string?[] fields =
        [
            FormattableString.Invariant($"{Term}:{Write}:{Request}:{Size}:{Lifetime?.TotalMilliseconds:0}"),
            IsLossy ? LossyMark : null,
            OnlyRepeatsInstance ? RepeatsMark : null,
            Difference is null ? null : DifferencePrefix + Uri.EscapeDataString(Difference),
            Notes.HasCaseSensitiveNodes ? CaseMark : null,

            // These can be long, and only parsing needs them. ReadCache.lua omits them from a check.
            Notes.Contract is null ? null : ContractPrefix + Notes.Contract,
            Notes.Enums is null ? null : EnumsPrefix + Notes.Enums,
        ];
        return string.Join(':', fields.OfType<string>());
    }
}
