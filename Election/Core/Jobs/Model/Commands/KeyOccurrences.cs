namespace AspireElection.Jobs;

/// <summary>Occurrences of a job or partition that were due in one time zone.</summary>
/// <param name="Key">The partition's key, or null for the leader.</param>
/// <param name="Zone">The zone in which they were due.</param>
/// <param name="First">The first occurrence, which is converted to that zone.</param>
/// <param name="Last">The last occurrence, which is converted to that zone.</param>
/// <param name="Count">The number of occurrences.</param>
internal sealed record KeyOccurrences(
    string? Key, TimeZoneInfo Zone, DateTimeOffset First, DateTimeOffset Last, long Count)
{
    public KeyOccurrences(string? key, TimeZoneInfo zone, DateTimeOffset only)
        : this(key, zone, only, only, Count: 1)
    {
    }

    public DateTimeOffset First { get; } = TimeZoneInfo.ConvertTime(First, Zone);

    public DateTimeOffset Last { get; } = TimeZoneInfo.ConvertTime(Last, Zone);
}
