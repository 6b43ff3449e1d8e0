using System.Globalization;

namespace AspireElection.Stores.Redis;

/// <summary>The <c>replication</c> section of a server's INFO response.</summary>
/// <param name="IsPrimary">Whether the server accepts writes.</param>
/// <param name="ReplicationId">
/// The replication ID of the server's data set. A promotion or a restart creates a new one.
/// </param>
/// <param name="Offset">The server's own replication offset.</param>
/// <param name="ReplicaOffsets">The offset of each replica, excluding replicas that are still synchronizing.</param>
internal sealed record ReplicationState(
    bool IsPrimary, string ReplicationId, long Offset, IReadOnlyList<long> ReplicaOffsets)
{
    public static ReplicationState Parse(string info)
    {
        var (primary, replicationId, offset) = (false, string.Empty, 0L);
        var replicas = new List<long>();
        foreach (var line in info.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.Split(':', 2) is not [var name, var value])
                continue;
            if (name == "role")
                primary = value == "master";
            else if (name == "master_replid")
                replicationId = value;
            else if (name == "master_repl_offset")
                offset = ParseInt64(value);
            else if (name.StartsWith("slave", StringComparison.Ordinal) &&
                OffsetOf(value.Split(',')) is { } replicaOffset)
                replicas.Add(replicaOffset);
        }

        return new ReplicationState(primary, replicationId, offset, replicas);
    }

    /// <summary>How many replicas have everything up to <paramref name="offset"/>.</summary>
    public int CountAt(long offset) => ReplicaOffsets.Count(r => r >= offset);

    private static long? OffsetOf(string[] fields) => fields.Contains("state=online")
        && Array.Find(fields, f => f.StartsWith("offset=", StringComparison.Ordinal)) is { } offset
        ? ParseInt64(offset["offset=".Length..])
        : null;

    private static long ParseInt64(string text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
