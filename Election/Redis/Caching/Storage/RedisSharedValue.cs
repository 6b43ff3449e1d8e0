using AspireElection.Fencing;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace AspireElection.Caching;

/// <summary>A cache's value in Redis. A second key has its version, so that a check transfers no value.</summary>
internal sealed class RedisSharedValue(RedisLocation location, string election, string name, ILogger logger)
    : ISharedValue
{
    /// <summary>The application's client may have no timeout.</summary>
    private static readonly TimeSpan MaxRequestTime = TimeSpan.FromSeconds(30);

    private readonly RedisKey _valueKey = RedisKeys.Cache(election, name);
    private readonly RedisKey _versionKey = RedisKeys.CacheVersion(election, name);
    private readonly LazyConnection<Connection> _connection = new(() => Connect(location, election, name, logger));
    private bool _watchesReconnects;

    public bool IsDisconnected => _connection.Opened is { Client.IsConnected: false };

    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        var (client, _) = await _connection.OpenAsync(cancellationToken);
        await CheckOf(client).VerifyIfConnectedAsync(cancellationToken);
    }

    public async Task<StoredValue?> ReadAsync(bool withJson, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        var response = await CallAsync(
            target => target.EvaluateAsync(RedisScript.ReadCache, [_valueKey, _versionKey], [withJson ? 1 : 0]),
            cancellationToken);
        var fields = (RedisValue[])response!;
        if (fields.Length == 0)
            return null;

        var milliseconds = (long)fields[1];
        TimeSpan? timeToLive = milliseconds < 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
        return new(CacheVersion.Parse(fields[0].ToString()), timeToLive, fields.ElementAtOrDefault(2));
    }

    public async Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken)
    {
        KeyValuePair<RedisKey, RedisValue>[] entries =
            [new(_valueKey, value.Json), new(_versionKey, value.Version.ToString())];
        var response = await CallAsync(
            target => RedisFence.SendAsync(target, term, entries, value.TimeToLive), cancellationToken);
        RedisFence.ThrowIfRefused(response, term);
    }

    public void Publish(string message)
    {
        try
        {
            using var untraced = Untraced.StartRequest();
            if (_connection.Opened?.Client is { } client)
                client.GetSubscriber().Publish(ChannelOf(client), message, CommandFlags.FireAndForget);
        }
        catch (Exception)
        {
            // The client may have no publish and subscribe commands. The other nodes poll.
        }
    }

    public async Task<bool> TrySubscribeAsync(
        Action<string> onMessage, Action onReconnected, CancellationToken stopping)
    {
        using var untraced = Untraced.StartRequest();
        Action<RedisChannel, RedisValue> handler = (_, message) => onMessage(message.ToString());
        try
        {
            var (client, _) = await _connection.OpenAsync(stopping);
            // A client that may not subscribe still reconnects.
            if (!Interlocked.Exchange(ref _watchesReconnects, true))
                WatchReconnects(client, onReconnected, stopping);

            await client.GetSubscriber().SubscribeAsync(ChannelOf(client), handler);
            stopping.Register(() => Unsubscribe(handler));
            return true;
        }
        catch (Exception)
        {
            // The client keeps the handler of a failed subscription. The reads report an outage.
            Unsubscribe(handler);
            return false;
        }
    }

    private static Connection Connect(RedisLocation location, string election, string name, ILogger logger)
    {
        var client = location.Connect();
        var sentinel = SentinelPrimary.For(client, BootClock.Instance);
        if (client.HidesSentinels())
            CacheLog.SentinelsInaccessible(logger, election, name);

        return new Connection(client, sentinel);
    }

    private static ServerCheck CheckOf(IConnectionMultiplexer client) =>
        ServerCheck.For(client, client.GetDatabase().Database, ServerRules.Database, BootClock.Instance);

    private static void WatchReconnects(IConnectionMultiplexer client, Action onReconnected, CancellationToken stopping)
    {
        client.ConnectionRestored += OnRestored;
        stopping.Register(() => client.ConnectionRestored -= OnRestored);

        void OnRestored(object? sender, ConnectionFailedEventArgs restored) => _ = DetachedTask.Start(async () =>
        {
            if (restored.ConnectionType == ConnectionType.Subscription)
                await WaitForSubscriptionsAsync(client);

            if (!stopping.IsCancellationRequested)
                onReconnected();
        });
    }

    /// <summary>The client raises its event before the server has confirmed the restored subscriptions.</summary>
    private static async Task WaitForSubscriptionsAsync(IConnectionMultiplexer client)
    {
        try
        {
            using var untraced = Untraced.StartRequest();
            await client.GetSubscriber().PingAsync();
        }
        catch (Exception)
        {
            // The check that follows reports an outage.
        }
    }

    private RedisChannel ChannelOf(IConnectionMultiplexer client) => RedisKeys.CacheChannel(
        RedisKeys.ChannelPrefix(location.KeyPrefix, election, client.GetDatabase().Database), name);

    private void Unsubscribe(Action<RedisChannel, RedisValue> handler)
    {
        try
        {
            if (_connection.Opened?.Client is { } client)
                client.GetSubscriber().Unsubscribe(ChannelOf(client), handler, CommandFlags.FireAndForget);
        }
        catch (Exception)
        {
            // The client is disposed, or has no subscriptions.
        }
    }

    private async Task<RedisResult> CallAsync(
        Func<RedisTarget, Task<RedisResult>> request, CancellationToken cancellationToken)
    {
        var (client, sentinel) = await _connection.OpenAsync(cancellationToken);
        try
        {
            await new ValueTask(CheckOf(client).VerifyAsync())
                .WithTimeout(MaxRequestTime, BootClock.Instance, cancellationToken);
            var pending = sentinel?.RunAsync(request, location.KeyPrefix) ??
                request(new RedisTarget(client.GetDatabase(), location.KeyPrefix));
            return await new ValueTask<RedisResult>(pending)
                .WithTimeout(MaxRequestTime, BootClock.Instance, cancellationToken);
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            PrimaryReconnect.OnRequestFailed(client, BootClock.Instance, exception);
            var problem = exception is RedisServerException
                ? RedisErrors.DescribeErrorResponse(exception.Message, client.CopyOptions())
                : "did not respond; check that it is running and reachable";
            throw RedisErrors.Unavailable(client, problem, exception);
        }
    }

    private sealed record Connection(IConnectionMultiplexer Client, SentinelPrimary? Sentinel);
}
