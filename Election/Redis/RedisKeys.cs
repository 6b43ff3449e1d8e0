using System.Globalization;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Names of keys and channels. The keys of an election share a hash tag, so that a cluster keeps them on one server.
/// </summary>
internal static class RedisKeys
{
    /// <summary>The KEYS of the scripts that are built on <c>Lease.lua</c>.</summary>
    public static RedisKey[] LeaseScriptKeys(string election)
    {
        // The client concatenates prefix and suffix while it writes the request, so the full names are never allocated.
        RedisKey start = (byte[]?)Key(election, "");
        return
        [
            start.Append("seat"), start.Append("term"), start.Append("line"), start.Append("fence"),
            start.Append("members"), start.Append("ranks"),
        ];
    }

    /// <summary>
    /// A dummy key that is written before WAIT. It belongs to no election, and its value is never read.
    /// </summary>
    public static RedisKey Confirmed => "election:confirmed";

    public static RedisKey Fence(string election) => Key(election, "fence");

    /// <summary>The prefix of the temporary keys of <see cref="AtomicityProbe"/>.</summary>
    public static RedisKey Probe(string election) => Key(election, "probe:");

    public static RedisKey Members(string election) => Key(election, "members");

    public static RedisKey Ledger(string election) => Key(election, "ledger");

    /// <summary>The last <see cref="WriteStamp"/> of each ledger key.</summary>
    public static RedisKey Stamps(string election) => Key(election, "stamps");

    public static RedisKey Cache(string election, string name) => Key(election, "cache:" + name);

    /// <summary>The name of a cache has no colon, so this is not the key of another cache.</summary>
    public static RedisKey CacheVersion(string election, string name) => Key(election, $"cache:{name}:version");

    public static RedisKey Log(string election, string log) => Key(election, "log:" + log);

    /// <summary>
    /// Returns the prefix of an election's channels. It includes the database number, because channels, unlike keys,
    /// are shared by all databases of a server.
    /// </summary>
    public static string ChannelPrefix(string keyPrefix, string election, int database) =>
        $"{keyPrefix}election:{database}:{election}:";

    /// <summary>
    /// Returns the prefix of an election's channels in a cluster. PUBLISH counts only the subscribers on its own
    /// server, so a hash tag routes subscriptions to the server that has the election's keys. Messages are also
    /// published on the plain channel, the only one of a node that has subscribed before it was connected.
    /// </summary>
    public static string RoutedPrefix(string keyPrefix, string election, int database) =>
        $"{keyPrefix}election:{database}:{{{election}}}:";

    /// <summary>
    /// Converts a channel name to its hash-tagged form, which a cluster routes to the election's server.
    /// </summary>
    public static RedisChannel RoutedChannel(string keyPrefix, RedisChannel channel)
    {
        var parts = ((string)channel!)[keyPrefix.Length..].Split(':', 4);
        return RedisChannel.Literal($"{keyPrefix}{parts[0]}:{parts[1]}:{{{parts[2]}}}:{parts[3]}").WithKeyRouting();
    }

    public static RedisChannel StateChannel(string prefix) => new(prefix + "news", RedisChannel.PatternMode.Literal);

    /// <summary>The channel for a cache's new versions and run requests.</summary>
    public static RedisChannel CacheChannel(string prefix, string name) =>
        RedisChannel.Literal($"{prefix}cache:{name}");

    /// <summary>The channel that notifies one waiting candidate that the lease is reserved for it.</summary>
    public static RedisChannel ReservationChannel(string prefix, CandidateId id) =>
        new(prefix + "turn:" + id, RedisChannel.PatternMode.Literal);

    /// <summary>
    /// A channel on which nothing is published. The leader's subscription to it shows that the leader's connection is
    /// open.
    /// </summary>
    public static string LeaderChannel(string prefix, long token) =>
        string.Create(CultureInfo.InvariantCulture, $"{prefix}leads:{token}");

    private static RedisKey Key(string election, string name) => $"election:{{{election}}}:{name}";
}
