using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Finds a key's server in what the client last knew. Querying the client would need the thread pool or a live
/// connection, and a client that gets no pool thread may have dropped all its connections.
/// </summary>
internal static class KnownPrimaries
{
    /// <summary>Returns the owner of the key's slot in a cluster, and otherwise every primary.</summary>
    public static EndPoint[] Find(IConnectionMultiplexer client, RedisKey key)
    {
        // A wrapper hides its multiplexer, but its databases usually do not.
        if (client.GetDatabase().Multiplexer.SlotOwner(key) is { } owner)
            return [owner];

        var servers = client.GetServers();
        var connected = Array.FindAll(servers, server => server.IsConnected);
        var known = connected.Length > 0 ? connected : servers;
        // Unlike the slot map, the public configuration has no host names and does not follow redirections.
        var cluster = known.Select(server => server.ClusterConfiguration).FirstOrDefault(each => each is not null);
        if (cluster?.GetBySlot(key)?.EndPoint is { } address)
            return [address];

        // The client's role for its only address can be that of a demoted server, which new connections do not reach.
        if (servers is [var only])
            return [only.EndPoint];

        return [.. known.Where(server => !server.IsReplica).Select(server => server.EndPoint)];
    }
}
