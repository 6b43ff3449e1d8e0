using AspireElection.Fencing;
using AspireElection.Stores.Redis;
using AspireElection.Timing;
using StackExchange.Redis;
using StackExchange.Redis.KeyspaceIsolation;

namespace AspireElection.Caching;

/// <summary>A cache's value in Redis. A second key has its version, so that a check transfers no value.</summary>
internal sealed class RedisSharedValue(RedisLocation location, string election, string name) : ISharedValue
{
    /// <summary>The application's client may have no timeout.</summary>
    private static readonly TimeSpan MaxRequestTime = TimeSpan.FromSeconds(30);

    private readonly RedisKey _valueKey = RedisKeys.Cache(election, name);
    private readonly RedisKey _versionKey = RedisKeys.CacheVersion(election, name);
    private readonly LazyConnection<IConnectionMultiplexer> _client = new(location.Connect);

    public Task ProbeAsync(CancellationToken cancellationToken) =>
        CallAsync(database => database.StringGetAsync(_versionKey), cancellationToken);

    public async Task<StoredValue?> ReadAsync(string? knownVersion, CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        RedisValue[] fields = [];
        await CallAsync(ReadFieldsAsync, cancellationToken);
        if (fields.Length == 0)
            return null;

        var milliseconds = (long)fields[1];
        TimeSpan? timeToLive = milliseconds < 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
        return new(fields[0].ToString(), timeToLive, fields.ElementAtOrDefault(2));

        async Task ReadFieldsAsync(IDatabase database) => fields = (RedisValue[])(await database.EvaluateAsync(
            RedisScript.ReadCache, [_valueKey, _versionKey], [knownVersion ?? ""]))!;
    }

    public Task WriteAsync(Term term, StoredValue value, CancellationToken cancellationToken)
    {
        KeyValuePair<RedisKey, RedisValue>[] entries = [new(_valueKey, value.Json), new(_versionKey, value.Version)];
        return CallAsync(
            database => RedisFence.SetAsync(database, term, entries, value.TimeToLive, cancellationToken),
            cancellationToken);
    }

    private async Task CallAsync(Func<IDatabase, Task> call, CancellationToken cancellationToken)
    {
        var client = await _client.OpenAsync(cancellationToken);
        try
        {
            var database = client.GetDatabase().WithKeyPrefix(location.KeyPrefix);
            await new ValueTask(call(database)).WithTimeout(MaxRequestTime, BootClock.Instance, cancellationToken);
        }
        catch (Exception exception) when (RedisErrors.IsClientError(exception))
        {
            var problem = exception is RedisServerException
                ? RedisErrors.DescribeErrorResponse(exception.Message, client.CopyOptions())
                : "did not respond; check that it is running and reachable";
            throw RedisErrors.Unavailable(client, problem, exception);
        }
    }
}
