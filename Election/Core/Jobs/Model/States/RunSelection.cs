namespace AspireElection.Jobs;

/// <summary>Describes which partitions a request for a whole job runs.</summary>
public sealed class RunSelection
{
    /// <summary>Gets the selection that omits no key, which is also that of a job without partitions.</summary>
    public static RunSelection All { get; } = new();

    /// <summary>
    /// Gets the keys that do not run, in ordinal order: they are paused, their time zone is unknown, the time is not
    /// one of their occurrences, or the key source first returned them after it. To run a key that is paused or was
    /// returned later, name it in the request.
    /// </summary>
    public IReadOnlyList<string> OmittedKeys { get; init; } = [];

    private ILookup<Omission, string>? Omissions { get; init; }

    internal static RunSelection Omitting(IReadOnlyCollection<(string Key, Omission Reason)> keys) => new()
    {
        OmittedKeys = [.. keys.Select(each => each.Key).Order(StringComparer.Ordinal)],
        Omissions = keys.ToLookup(each => each.Reason, each => each.Key),
    };

    internal IEnumerable<string> KeysOmittedFor(Omission reason) => Omissions?[reason] ?? [];
}
