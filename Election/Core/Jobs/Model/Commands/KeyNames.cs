using AspireElection.Stores;

namespace AspireElection.Jobs;

/// <summary>Any number of keys, for display.</summary>
/// <param name="Count">The number of all keys.</param>
/// <param name="Names">The first keys.</param>
internal sealed record KeyNames(int Count, IReadOnlyList<string> Names)
{
    private const int MaxNames = 10;
    private const int MaxLength = 40;

    public IReadOnlyList<string> Names { get; init => field = Shorten(value); } = Shorten(Names);

    /// <summary>Returns null if there is no key.</summary>
    public static KeyNames? Of(IEnumerable<string?> keys)
    {
        var all = keys.OfType<string>().Distinct().Order(StringComparer.Ordinal).ToList();
        return all.Count == 0 ? null : new(all.Count, all);
    }

    public override string ToString() => string.Join(", ", Names) +
        (Count > Names.Count ? FormattableString.Invariant($" and {Count - Names.Count} more") : "");

    private static List<string> Shorten(IReadOnlyList<string>? names) =>
        [.. (names ?? []).Take(MaxNames).Select(name => UntrustedText.Line(name, MaxLength))];
}
