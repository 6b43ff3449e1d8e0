using System.Globalization;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Names of keys and channels. The keys of an election share a hash tag, so that a cluster keeps them on one server.
/// </summary>
internal static class RedisKeys
{
    /// <summary>What the scripts of <c>Seat.lua</c> call KEYS.</summary>
    public static RedisKey[] Seat(string election)
    {
        // The client joins both halves as it writes: no name is made for a request.
        RedisKey start = (byte[]?)Key(election, "");
        return [start.Append("seat"), start.Append("term"), start.Append("line"), start.Append("fence"), start.Append("members"), start.Append("ranks")];
    }

    /// <summary>Written before replicas are asked what they have; of no election, and of no value.</summary>
    public static RedisKey Confirmed => "election:confirmed";

    public static RedisKey Fence(string election) => Key(election, "fence");

    /// <summary>The prefix of the temporary keys of <see cref="AtomicityProbe"/>.</summary>
    public static RedisKey Probe(string election) => Key(election, "probe:");

    public static RedisKey Members(string election) => Key(election, "members");

    public static RedisKey Ledger(string election) => Key(election, "ledger");

    public static RedisKey Log(string election, string log) => Key(election, "log:" + log);

    /// <summary>Unlike keys, channels are shared by all databases of a server: their names tell which one is meant.</summary>
    public static string ChannelPrefix(string keyPrefix, string election, int database) => $"{keyPrefix}election:{database}:{election}:";

    /// <summary>
    /// The same in a cluster: a publishing server counts only its own listeners, so they listen where the keys of the election are, which the hash
    /// tag says. The plain channel is told as well, for nodes of an earlier version.
    /// </summary>
    public static string RoutedPrefix(string keyPrefix, string election, int database) => $"{keyPrefix}election:{database}:{{{election}}}:";

    /// <summary>The channel beside another one in a cluster.</summary>
    public static RedisChannel Routed(string keyPrefix, RedisChannel channel)
    {
        var parts = ((string)channel!)[keyPrefix.Length..].Split(':', 4);
        return RedisChannel.Literal($"{keyPrefix}{parts[0]}:{parts[1]}:{{{parts[2]}}}:{parts[3]}").WithKeyRouting();
    }

    public static RedisChannel News(string prefix) => new(prefix + "news", RedisChannel.PatternMode.Literal);

    /// <summary>The channel on which one waiting candidate is told that it is its turn.</summary>
    public static RedisChannel Turn(string prefix, CandidateId id) =>
        new(prefix + "turn:" + id, RedisChannel.PatternMode.Literal);

    /// <summary>The channel to which nothing is ever sent: that a leader listens on it says that its connection is open.</summary>
    public static string Leads(string prefix, long token) => string.Create(CultureInfo.InvariantCulture, $"{prefix}leads:{token}");

    private static RedisKey Key(string election, string name) => $"election:{{{election}}}:{name}";
}
