using System.Net;
using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Runs requests on the primary that Sentinel currently names.</summary>
/// <remarks>
/// After a planned failover the old primary accepts writes for about ten more seconds, and the client keeps using it.
/// The Sentinels are therefore queried before each request, to select the server, and again after it. If they still
/// name that server and report no promotion, the request ran before any replica was promoted.
/// </remarks>
internal sealed class SentinelPrimary
{
    private static readonly ConditionalWeakTable<IConnectionMultiplexer, SentinelPrimary> Shared = [];

    /// <summary>
    /// How long a Sentinel configuration epoch is remembered. It is longer than an old primary accepts writes, but
    /// finite, because re-created Sentinels restart at epoch 0.
    /// </summary>
    private static readonly TimeSpan EpochMemory = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly IConnectionMultiplexer _connection;
    private readonly SentinelPoll _poll;
    private readonly TimeProvider _clock;
    private volatile SentinelReport? _last;
    private long _lastAt;

    private SentinelPrimary(IConnectionMultiplexer connection, SentinelPoll poll, TimeProvider clock) =>
        (_connection, _poll, _clock) = (connection, poll, clock);

    /// <summary>The primary that the Sentinels named last; null before the first response.</summary>
    public EndPoint? Last => _last?.Primary;

    /// <summary>
    /// The primary resolver that all stores and caches of a Redis client share; null if it does not use Sentinel.
    /// </summary>
    /// <exception cref="StoreUnavailableException">This version of the client cannot be used with Sentinel.</exception>
    public static SentinelPrimary? For(IConnectionMultiplexer connection, TimeProvider clock)
    {
        var options = connection.CopyOptions();
        SentinelSupport.Require(options);
        return connection.Sentinels() is { } sentinels && options.ServiceName is { } service
            ? Shared.GetValue(connection, c => new(c, new SentinelPoll(sentinels, service, clock), clock))
            : null;
    }

    /// <exception cref="StoreUnavailableException">A failover is in progress. The request may have run.</exception>
    public Task<T> RunAsync<T>(Func<RedisTarget, Task<T>> request, string keyPrefix) => RunOnAddressAsync(primary =>
    {
        var server = primary is null ? null : Find(primary) ?? throw Unavailable(
            $"was replaced by {RedisErrors.Name(primary)}, to which the client has not connected yet");
        return request(new RedisTarget(_connection.GetDatabase(), keyPrefix, server));
    });

    /// <summary>Passes the primary's address to a request, or null if the client must select the server.</summary>
    /// <exception cref="StoreUnavailableException">A failover is in progress. The request may have run.</exception>
    public async Task<T> RunOnAddressAsync<T>(Func<EndPoint?, Task<T>> request)
    {
        var primary = await ResolveAsync();
        var result = await request(primary);
        return Equals(await ResolveAsync(), primary)
            ? result
            : throw Unavailable("was replaced in a Sentinel failover during the request");
    }

    private async Task<EndPoint?> ResolveAsync()
    {
        var reports = await _poll.NextAsync();
        lock (_lock)
        {
            var isRecent = _last is not null && _clock.GetElapsedTime(_lastAt) < EpochMemory;
            // A Sentinel that has missed the failover must not lead the store back to the old primary.
            var epoch = reports.Select(r => r.Epoch).Append(isRecent ? _last!.Epoch : 0).Max();
            var newest = Array.FindAll(reports, r => r.Epoch == epoch);
            // An outage of the Sentinels must not end the election. If the last known primary is lost too, the Redis
            // client selects the server.
            if (newest.Length == 0)
                return isRecent || (Last is { } last && Find(last) is { IsConnected: true, IsReplica: false })
                    ? Last
                    : null;
            if (Array.Exists(newest, r => r.IsPromoting))
                throw Unavailable("is being replaced in a Sentinel failover");
            // Sentinels with the same epoch can name one server differently, by host name or by address.
            (_last, _lastAt) =
                (Array.Find(newest, r => Find(r.Primary) is not null) ?? newest[0], _clock.GetTimestamp());
            return Last;
        }
    }

    private IServer? Find(EndPoint address) => Array.Find(_connection.GetServers(), s => s.EndPoint.Equals(address));

    private StoreUnavailableException Unavailable(string problem) =>
        RedisErrors.Unavailable(_connection, $"{problem}; retrying");
}
