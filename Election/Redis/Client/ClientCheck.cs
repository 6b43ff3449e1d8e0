using StackExchange.Redis;
using StackExchange.Redis.Availability;

namespace AspireElection.Stores.Redis;

/// <summary>Refuses a client that can elect two leaders, and reports one on which a safeguard is unavailable.</summary>
internal sealed class ClientCheck(IConnectionMultiplexer connection)
{
    public const string Remedy =
        "pass the unwrapped result of ConnectionMultiplexer.Connect or a connection string to UseRedis, and if you " +
        "already do, update AspireElection.Redis";

    /// <summary>The client replaces a dead connection within two lease durations of this length by itself.</summary>
    private static readonly TimeSpan LongLease = TimeSpan.FromSeconds(10);

    private readonly bool _lacksOptions = connection.LiveOptions() is null;
    private readonly bool _lacksSentinels = connection.HidesSentinels();
    private readonly bool _lacksMembers = connection is ConnectionMultiplexer client && client.LacksMembers();

    /// <exception cref="StoreUnavailableException">The client is a connection group.</exception>
    public void Run(Candidacy candidacy)
    {
        // A wrapper hides the type of its multiplexer, but its databases usually do not.
        if (connection is not ConnectionMultiplexer &&
            (connection is IConnectionGroup || connection.GetDatabase().Multiplexer is IConnectionGroup))
        {
            throw new StoreUnavailableException(
                "redis: the client is a connection group (ConnectGroupAsync), in which each replica can choose " +
                "another server and lead there; give the election a separate client for one server or cluster")
            {
                IsUnsuitable = true,
            };
        }

        if (_lacksSentinels)
        {
            candidacy.ReportLimitation(
                "the client's connection to the Sentinels is inaccessible, so a planned failover can elect two " +
                "leaders; pass the unwrapped result of ConnectionMultiplexer.Connect or a connection string to " +
                "UseRedis");
        }
        else if (_lacksOptions && candidacy.LeaseDuration < LongLease)
        {
            candidacy.ReportLimitation(
                "the client's options are inaccessible, so replacing a dead connection takes four times its " +
                $"asyncTimeout instead of two lease durations; {Remedy}");
        }
        else if (_lacksMembers)
        {
            candidacy.ReportLimitation(
                "the options or the slot map of this StackExchange.Redis version are inaccessible, so failover on " +
                "disconnect and renewals during a full thread pool can fail with TLS or in a cluster; update " +
                "AspireElection.Redis");
        }
    }
}
