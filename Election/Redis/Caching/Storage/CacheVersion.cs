using System.Globalization;

namespace AspireElection.Caching;

/// <summary>
/// Describes one write of a shared value, as <c>TERM:WRITE:REQUEST:BYTES:LIFETIME_MS</c> and an optional
/// <c>:lossy</c>. A value that an earlier release has stored has only the first two fields.
/// </summary>
/// <param name="Term">The fencing token of the writer.</param>
/// <param name="Write">Increases within the term.</param>
internal sealed record CacheVersion(long Term, long Write)
{
    private const string LossyMark = "lossy";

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

    public static CacheVersion Parse(string text)
    {
        var fields = text.Split(':');
        return new(Number(0) ?? 0, Number(1) ?? 0)
        {
            Request = Number(2) ?? 0,
            Size = Number(3),
            Lifetime = Number(4) is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null,
            IsLossy = fields.Contains(LossyMark),
        };

        long? Number(int index) =>
            long.TryParse(fields.ElementAtOrDefault(index), CultureInfo.InvariantCulture, out var n) ? n : null;
    }

    public bool IsSameWriteAs(CacheVersion? other) => Term == other?.Term && Write == other.Write;

    public bool IsWrittenBefore(CacheVersion other) => Term < other.Term || (Term == other.Term && Write < other.Write);

    /// <summary>Whether this value was written before the other, or may lack a refresh that the other has.</summary>
    public bool IsOlderThan(CacheVersion other) => IsWrittenBefore(other) || Request < other.Request;

    public override string ToString()
    {
        var text = FormattableString.Invariant($"{Term}:{Write}:{Request}:{Size}:{Lifetime?.TotalMilliseconds:0}");
        return IsLossy ? $"{text}:{LossyMark}" : text;
    }
}
