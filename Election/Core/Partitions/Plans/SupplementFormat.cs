using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>The stored form of a <see cref="PlanSupplement"/>. It groups the keys by their settings.</summary>
internal static class SupplementFormat
{
    /// <summary>The characters of a group, apart from its zone and its keys.</summary>
    private const int GroupLength = 45;

    /// <summary>The characters of an unapplied listing, apart from its key.</summary>
    private const int TimesLength = 75;

    private const int QuotesAndComma = 3;

    /// <summary>Returns the characters of a group without keys.</summary>
    public static int LengthOf(KeySettings settings) => GroupLength + PlanFormat.LengthOf(settings.TimeZone ?? "");

    /// <summary>Returns the characters that a key adds to its group.</summary>
    public static int LengthOfMember(string key) => PlanFormat.LengthOf(key) + QuotesAndComma;

    public static int LengthOfUnapplied(string key) => PlanFormat.LengthOf(key) + TimesLength;

    /// <summary>Equal supplements have the same text.</summary>
    public static string Write(PlanSupplement supplement)
    {
        var groups = supplement.Settings.OrderBy(entry => entry.Key, StringComparer.Ordinal)
            .GroupBy(entry => entry.Value, entry => entry.Key)
            .Select(group => new StoredSettings([.. group], group.Key.TimeZone, group.Key.IsPaused));
        var unapplied = supplement.Unapplied.OrderBy(entry => entry.Key, StringComparer.Ordinal)
            .ToDictionary(entry => entry.Key, entry => WriteTimes(entry.Value));
        var stored = new StoredSupplement([.. groups], unapplied, supplement.FirstOwedAt, supplement.OwedUntil);
        return JsonSerializer.Serialize(stored, PlanJson.Default.StoredSupplement);
    }

    /// <summary>Returns null if the text is not a valid supplement.</summary>
    public static PlanSupplement? Read(string json)
    {
        if (UntrustedJson.Parse(json, PlanJson.Default.StoredSupplement) is not { } stored)
            return null;

        Dictionary<string, KeySettings> settings = [];
        foreach (var group in stored.Settings.OfType<StoredSettings>())
        {
            var shared = new KeySettings(PartitionKey.NormalizeZone(group.TimeZone), group.IsPaused);
            foreach (var key in group.Keys.OfType<string>())
                settings[key] = shared;
        }

        return new(
            settings,
            stored.Unapplied.ToDictionary(entry => entry.Key, entry => ReadTimes(entry.Value)),
            JobState.NullIfImplausible(stored.FirstOwedAt),
            JobState.NullIfImplausible(stored.OwedUntil));
    }

    private static long[] WriteTimes(KeyListing listing)
    {
        DateTimeOffset?[] times =
            [listing.RemovedAt, listing.ListedSince, listing.AbsentAt, listing.Begins, listing.Ends];
        return Array.ConvertAll(times, time => time?.ToUnixTimeMilliseconds() ?? 0);
    }

    private static KeyListing ReadTimes(long[]? times) => new()
    {
        RemovedAt = PlanFormat.ReadTime(times, 0),
        ListedSince = PlanFormat.ReadTime(times, 1),
        AbsentAt = PlanFormat.ReadTime(times, 2),
        Begins = PlanFormat.ReadTime(times, 3),
        Ends = PlanFormat.ReadTime(times, 4),
        HasTimes = true,
    };
}

internal sealed record StoredSettings(
    string[] Keys,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? TimeZone = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool IsPaused = false);

internal sealed record StoredSupplement(
    StoredSettings[] Settings,
    Dictionary<string, long[]> Unapplied,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? FirstOwedAt = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? OwedUntil = null);
