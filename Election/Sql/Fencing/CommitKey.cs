using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>Identifies the work that a transaction commits once.</summary>
/// <remarks>The IDs are stored, so a change of what they hash would repeat all recorded work.</remarks>
/// <param name="HistoryId">The hash of the election, the job and its partition.</param>
/// <param name="Ticks">The occurrence in UTC, or <see cref="Dialect.NoTicks"/> if the record is never pruned.</param>
/// <param name="RecordId">The hash of the transaction's name and the occurrence.</param>
/// <param name="Occurrence">The time, the version or the caller's key.</param>
internal sealed record CommitKey(string HistoryId, long Ticks, string RecordId, string Occurrence)
{
    private const string DateFormat = "yyyy-MM-dd";
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'";
    private const int HashBytes = 16;

    /// <exception cref="InvalidOperationException">The job has no occurrences, and the options have no key.</exception>
    public static CommitKey Of(JobContext context, CommitOnceOptions options)
    {
        if (options.Key is { } key)
            return Create("key", key, TicksOfDate(key));

        if (context.State.Version is { } version)
            return Create("version", version, Dialect.NoTicks);

        if (context.State.Schedule is { IsCron: false } schedule)
        {
            throw new InvalidOperationException(
                $"Job '{context.Name}' has the schedule '{schedule}', whose runs have no fixed times, so nothing " +
                $"identifies their work. Set {nameof(CommitOnceOptions)}.{nameof(options.Key)}, for example to the " +
                "date that the run is for.");
        }

        var time = context.Occurrence.UtcDateTime;
        return Create("time", time.ToString(TimeFormat, CultureInfo.InvariantCulture), time.Ticks);

        CommitKey Create(string kind, string occurrence, long ticks) =>
            new(IdentifyHistory(context), ticks, Hash(options.Name, kind, occurrence), occurrence);
    }

    /// <summary>Returns the values of the primary key.</summary>
    public object[] ListValues() => [HistoryId, Ticks, RecordId];

    /// <summary>With another fixed count, the same index covers other items.</summary>
    private static string IdentifyHistory(JobContext context)
    {
        var election = context.Term.Election;
        if (context.Partition is not { } partition)
            return Hash(election, context.Name);

        var count = PartitionElections.IsIndexed(election) ? partition.Count : 0;
        return Hash(election, context.Name, partition.Key, count.ToString(CultureInfo.InvariantCulture));
    }

    private static long TicksOfDate(string key)
    {
        var start = key.AsSpan(0, Math.Min(key.Length, DateFormat.Length));
        return DateOnly.TryParseExact(start, DateFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var day)
            ? day.DayNumber * TimeSpan.TicksPerDay
            : Dialect.NoTicks;
    }

    /// <summary>A hash is independent of collations and of limits on length. UTF-8 would merge invalid texts.</summary>
    private static string Hash(params string[] parts)
    {
        var text = string.Concat(parts.Select(part => FormattableString.Invariant($"{part.Length}:{part}")));
        return Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(text.AsSpan())), 0, HashBytes);
    }
}
