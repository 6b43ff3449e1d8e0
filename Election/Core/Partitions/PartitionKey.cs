using System.Text;

namespace AspireElection.Partitions;

/// <summary>A key of a partitioned job or service, such as a tenant, with its times, time zone and pause.</summary>
/// <remarks>
/// A new key of a cron job is due from its beginning or from the key source's last call without it, whichever is later,
/// so a tenant that signs up during an outage catches up. A job with <see cref="Jobs.JobSchedule.RunEveryOccurrence"/>
/// lists the key's earlier occurrences as unfinished, so begin an imported tenant at the time of the import. Keep
/// returning a key after its end until its last occurrence has run, because a removed key never runs. For a service or
/// another schedule, a key counts as returned only between its times.
/// </remarks>
/// <param name="Key">The value of <see cref="PartitionContext.Key"/>.</param>
/// <param name="Begins">The earliest time of an occurrence, or null to treat a new key like a plain string.</param>
/// <param name="Ends">The time from which the key has no occurrence, or null if it has no end.</param>
public sealed record PartitionKey(string Key, DateTimeOffset? Begins = null, DateTimeOffset? Ends = null)
{
    /// <summary>No time zone has such a long ID, so a shortened one is still unknown.</summary>
    private const int MaxZoneLength = 64;

    private static readonly DateTimeOffset Earliest = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Latest = new(2199, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Gets the IANA ID of the time zone that replaces that of the job's cron schedule for this key. Null or a
    /// blank ID keeps the job's zone. A change is an edit of the key's schedule. An unknown ID holds back only this
    /// key, and is reported.
    /// </summary>
    public string? TimeZone { get; init; }

    /// <summary>
    /// Gets a value indicating whether the job or service is paused for this key. A job with
    /// <see cref="Jobs.JobSchedule.RunEveryOccurrence"/> runs the key's occurrences when the pause ends.
    /// </summary>
    public bool IsPaused { get; init; }

    internal bool Includes(DateTimeOffset time) => !(time < Begins || time >= Ends);

    /// <summary>Returns the key as it is stored, which changes none of its occurrences.</summary>
    internal PartitionKey Normalize() =>
        this with { Begins = Normalize(Begins), Ends = Normalize(Ends), TimeZone = NormalizeZone(TimeZone) };

    /// <summary>The encoding replaces half of a surrogate pair, as a store would.</summary>
    internal static string? NormalizeZone(string? zone) => string.IsNullOrWhiteSpace(zone)
        ? null
        : Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(zone[..Math.Min(zone.Length, MaxZoneLength)]));

    private static DateTimeOffset? Normalize(DateTimeOffset? time)
    {
        if (time is null)
            return null;

        var ticks = Math.Clamp(time.Value.UtcTicks, Earliest.Ticks, Latest.Ticks) + TimeSpan.TicksPerSecond - 1;
        return new(ticks - (ticks % TimeSpan.TicksPerSecond), TimeSpan.Zero);
    }
}
