using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>What one Sentinel reports about a monitored primary.</summary>
/// <param name="Primary">The address of the primary.</param>
/// <param name="Epoch">The configuration epoch, which every failover increases.</param>
/// <param name="IsPromoting">
/// Whether a replica may already be promoted, although Sentinel still reports the old primary's address.
/// </param>
internal sealed record SentinelReport(EndPoint Primary, long Epoch, bool IsPromoting)
{
    /// <summary>Queries a Sentinel. Returns null if it does not know the service or the query fails.</summary>
    public static async Task<SentinelReport?> QueryAsync(IServer sentinel, string service)
    {
        try
        {
            // SENTINEL MASTER is sent first, so that the primary's address is at least as new as the configuration
            // epoch.
            var reading = ReadStateAsync(sentinel, service);
            var address = sentinel.SentinelGetMasterAddressByNameAsync(service);
            await Task.WhenAll(reading, address);
            if (await address is not { } primary)
                return null;
            var state = await reading;
            var step = state.GetValueOrDefault("failover-state");
            return new SentinelReport(
                primary,
                long.Parse(state.GetValueOrDefault("config-epoch", "0"), CultureInfo.InvariantCulture),
                step is "select_slave" or "send_slaveof_noone" or "wait_promotion");
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            return null;
        }
    }

    private static async Task<Dictionary<string, string>> ReadStateAsync(IServer sentinel, string service)
    {
        try
        {
            return new(await sentinel.SentinelMasterAsync(service));
        }
        catch (RedisServerException)
        {
            // An ACL may deny SENTINEL MASTER. The address alone still moves all nodes to the new primary.
            return [];
        }
    }
}
