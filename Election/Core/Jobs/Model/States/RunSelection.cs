namespace AspireElection.Jobs;

/// <summary>Describes which partitions a request for a whole job runs.</summary>
public sealed class RunSelection
{
    /// <summary>Gets the selection that omits no key, which is also that of a job without partitions.</summary>
    public static RunSelection All { get; } = new();

    /// <summary>
    /// Gets the keys that do not run, in ordinal order: the occurrence is outside their times, or they were first
    /// listed after it. To run such a key anyway, name it in the request.
    /// </summary>
    public IReadOnlyList<string> OmittedKeys { get; init; } = [];
}
