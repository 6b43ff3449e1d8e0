using System.Security.Cryptography;
using System.Text;

namespace AspireElection.Stores;

/// <summary>
/// Names the elections of a partitioned service: <c>shop..Relay..plan</c> for its plan, and <c>shop..Relay..7</c> or
/// <c>shop..Relay..k{hash}</c> for each partition.
/// </summary>
internal static class PartitionElections
{
    /// <summary>The most partitions of one election on any store.</summary>
    public const int MaxPartitions = 4096;

    /// <summary>A report has at most one character per partition, a few numbers and the node's address.</summary>
    public const int MaxReportLength = MaxPartitions + 700;

    private const string Separator = "..";
    private const string PlanSuffix = Separator + "plan";

    /// <summary>With the separators and the longest suffix, two parts of this length make a valid name.</summary>
    private const int MaxPartLength = 45;

    private const int PartHashBytes = 8;
    private const int KeyHashBytes = 16;

    public static string PrefixOf(string election, string service) => Shorten(election) + Separator + Shorten(service);

    public static string Plan(string prefix) => prefix + PlanSuffix;

    /// <param name="prefix">The result of <see cref="PrefixOf"/>.</param>
    /// <param name="key">The partition's key.</param>
    /// <param name="isIndex">Whether the key is the index in a fixed count, and so valid in a name.</param>
    public static string Partition(string prefix, string key, bool isIndex) =>
        prefix + Separator + (isIndex ? key : "k" + Hash(key, KeyHashBytes));

    /// <summary>Whether an election is that of a partition or of a plan.</summary>
    public static bool IsPartitioned(string election) => election.AsSpan().Count(Separator) == 2;

    /// <summary>Whether an election is that of a partition in a fixed count.</summary>
    public static bool IsIndexed(string election) => IsPartitioned(election) &&
        char.IsAsciiDigit(election.ElementAtOrDefault(WithoutPartition(election).Length + Separator.Length));

    public static bool IsPlan(string? election) => election?.EndsWith(PlanSuffix, StringComparison.Ordinal) == true;

    /// <summary>Removes the partition from a name, so that metrics do not grow with the number of partitions.</summary>
    public static string WithoutPartition(string election) =>
        IsPartitioned(election) ? election[..election.LastIndexOf(Separator, StringComparison.Ordinal)] : election;

    /// <summary>Replaces a name that is too long, or that could be confused with the separator.</summary>
    private static string Shorten(string name)
    {
        if (name.Length <= MaxPartLength && !$".{name}.".Contains(Separator, StringComparison.Ordinal))
            return name;
        var start = name[..Math.Min(name.Length, MaxPartLength - (PartHashBytes * 2) - 1)];
        return $"{start.Replace('.', '_')}-{Hash(name, PartHashBytes)}";
    }

    private static string Hash(string text, int bytes) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, bytes);
}
