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

    public Task ProbeAsync(CancellationToken cancellationToken) =>
        CallAsync(target => target.ExecuteAsync("GET", _versionKey), cancellationToken);

    public async Task<StoredValue?> ReadAsync(string? knownVersion, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        var response = await CallAsync(
            target => target.EvaluateAsync(RedisScript.ReadCache, [_valueKey, _versionKey], [knownVersion ?? ""]),
            cancellationToken);
        var fields = (RedisValue[])response!;
        if (fields.Length == 0)
            return null;

        var milliseconds = (long)fields[1];
        TimeSpan? timeToLive = milliseconds < 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
        return new(fields[0].ToString(), timeToLive, fields.ElementAtOrDefault(2));
    }

    public async Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken)
    {
        KeyValuePair<RedisKey, RedisValue>[] entries = [new(_valueKey, value.Json), new(_versionKey, value.Version)];
        var response = await CallAsync(
            target => RedisFence.SendAsync(target, term, entries, value.TimeToLive), cancellationToken);
        RedisFence.ThrowIfRefused(response, term);
    }

    private static Connection Connect(RedisLocation location, string election, string name, ILogger logger)
    {
        var client = location.Connect();
        if (client.HidesSentinels())
            CacheLog.SentinelsInaccessible(logger, election, name);

        return new Connection(client, SentinelPrimary.For(client, BootClock.Instance));
    }

    private async Task<RedisResult> CallAsync(
        Func<RedisTarget, Task<RedisResult>> request, CancellationToken cancellationToken)
    {
        var (client, sentinel) = await _connection.OpenAsync(cancellationToken);
        try
        {
            var pending = sentinel?.RunAsync(request, location.KeyPrefix) ??
                request(new RedisTarget(client.GetDatabase(), location.KeyPrefix));
            return await new ValueTask<RedisResult>(pending)
                .WithTimeout(MaxRequestTime, BootClock.Instance, cancellationToken);
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            var problem = exception is RedisServerException
                ? RedisErrors.DescribeErrorResponse(exception.Message, client.CopyOptions())
                : "did not respond; check that it is running and reachable";
            throw RedisErrors.Unavailable(client, problem, exception);
        }
    }

    private sealed record Connection(IConnectionMultiplexer Client, SentinelPrimary? Sentinel);
}
