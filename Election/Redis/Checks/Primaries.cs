using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Queries the primaries that a client can reach.</summary>
internal static class Primaries
{
    /// <summary>How long the other servers can delay the result once a primary has responded.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Omits a server that fails, so that it cannot stop an election on another one. If no primary responds, throws the
    /// client's error.
    /// </summary>
    public static async Task<List<ServerReport>> ReadAsync(IConnectionMultiplexer client, TimeProvider clock)
    {
        var database = client.GetDatabase(0);
        // A client without a connection holds this request back until it has one, as it would the caller's.
        if (Array.Exists(client.GetServers(), server => !server.IsConnected))
            await database.PingAsync();

        // A proxy cannot route a script without a key.
        var reports = client.GetServers()
            .Where(server => server is { IsConnected: true, ServerType: ServerType.Standalone or ServerType.Cluster })
            .Select(server => ServerReport.ReadAsync(server, database))
            .ToList();
        var all = Task.WhenAll(reports).AbandonOn(CancellationToken.None);
        await foreach (var report in Task.WhenEach(reports))
        {
            if (!IsOfPrimary(report))
                continue;

            await all.CompletesWithinAsync(Grace, clock);
            return [.. reports.Where(IsOfPrimary).Select(each => each.Result)];
        }

        await all;
        return [];
    }

    /// <summary>Only a cluster or Sentinel makes all clients agree on one of several primaries.</summary>
    public static string? FindIndependent(IConnectionMultiplexer client, List<ServerReport> primaries)
    {
        var distinct = primaries.Where(server => server.RunId.Length > 0).DistinctBy(server => server.RunId).ToList();
        if (distinct.Count < 2 || IsCoordinated(client))
            return null;

        var names = RedisAddress.Of(client).Describe(distinct.Select(server => server.Address));
        return $"has {distinct.Count} independent primaries ({names}), each of which can have a different leader; "
            + "list only one primary and its replicas in the connection string";
    }

    public static string? FindEvicting(IConnectionMultiplexer client, List<ServerReport> primaries)
    {
        if (primaries.Find(server => server.EvictsAnyKey) is not { } evicting)
            return null;

        var name = RedisAddress.Of(client).Describe([evicting.Address]);
        return $"can evict fences and job states, because {name} has maxmemory and maxmemory-policy {evicting.Policy}; "
            + "set the policy to noeviction or volatile-lru, or use another server. To accept stale writes and "
            + "repeated jobs, set RedisStoreOptions.AllowEviction, and pass allowEviction to RedisFence";
    }

    private static bool IsOfPrimary(Task<ServerReport> report) =>
        report is { IsCompletedSuccessfully: true, Result.IsPrimary: true };

    private static bool IsCoordinated(IConnectionMultiplexer client) =>
        client.CopyOptions().ServiceName is { Length: > 0 } ||
        Array.Exists(client.GetServers(), server => server.ServerType == ServerType.Cluster);
}
