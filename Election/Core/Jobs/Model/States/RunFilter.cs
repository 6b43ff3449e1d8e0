namespace AspireElection.Jobs;

/// <summary>Selects unfinished runs by their scheduled time and their partition.</summary>
public sealed record RunFilter
{
    /// <summary>Gets the filter that selects every unfinished run of a job.</summary>
    public static RunFilter All { get; } = new();

    /// <summary>Gets the earliest scheduled time to include, or null for no limit.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>Gets the latest scheduled time to include, or null for the time of the call.</summary>
    public DateTimeOffset? Through { get; init; }

    /// <summary>
    /// Gets the earliest date to include, or null for no limit. The date of an occurrence is that in the time zone in
    /// which it was due, so this selects the same nights of keys in different zones.
    /// </summary>
    public DateOnly? FromDate { get; init; }

    /// <summary>Gets the latest date to include, in the time zone of each occurrence, or null for no limit.</summary>
    public DateOnly? ThroughDate { get; init; }

    /// <summary>Gets the key of the only partition to include, such as a tenant, or null for all.</summary>
    public string? Key { get; init; }

    internal bool HasDates => FromDate is not null || ThroughDate is not null;
}
