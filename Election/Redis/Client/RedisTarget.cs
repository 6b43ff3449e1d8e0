using StackExchange.Redis;
using StackExchange.Redis.KeyspaceIsolation;

namespace AspireElection.Stores.Redis;

/// <summary>Sends the store's commands to the server that the client selects, or to one specific server.</summary>
/// <param name="database">The database, without a key prefix.</param>
/// <param name="keyPrefix">The prefix for every key.</param>
/// <param name="server">The server to use; null lets the client select it.</param>
internal readonly struct RedisTarget(IDatabase database, string keyPrefix, IServer? server = null)
{
    public int Database => database.Database;

    private IDatabase Prefixed => keyPrefix.Length == 0 ? database : database.WithKeyPrefix(keyPrefix);

    public Task<RedisResult> ExecuteAsync(string command, params object[] arguments) => server is null
        ? Prefixed.ExecuteAsync(command, arguments)
        : server.ExecuteAsync(Database, command, Array.ConvertAll(arguments, WithPrefix));

    public Task<RedisResult> EvaluateAsync(RedisScript script, RedisKey[] keys, RedisValue[] values) => server is null
        ? Prefixed.EvaluateAsync(script, keys, values)
        : EvaluateOnServerAsync(script, keys, values);

    public async Task<HashEntry[]> HashGetAllAsync(RedisKey key) => server is null
        ? await Prefixed.HashGetAllAsync(key)
        : [.. ((RedisValue[])(await ExecuteAsync("HGETALL", key))!).Chunk(2).Select(f => new HashEntry(f[0], f[1]))];

    public async Task<RedisValue[]> ListRangeAsync(RedisKey key) => server is null
        ? await Prefixed.ListRangeAsync(key)
        : (RedisValue[])(await ExecuteAsync("LRANGE", key, 0, -1))!;

    private async Task<RedisResult> EvaluateOnServerAsync(RedisScript script, RedisKey[] keys, RedisValue[] values)
    {
        try
        {
            var hash = Convert.ToHexStringLower(script.Hash);
            return await ExecuteAsync("EVALSHA", ScriptEvaluation.Arguments(hash, keys, values));
        }
        catch (RedisServerException exception) when (ScriptEvaluation.IsUnknownScript(exception))
        {
            return await ExecuteAsync("EVAL", ScriptEvaluation.Arguments(script.Text, keys, values));
        }
    }

    private object WithPrefix(object argument) => argument is RedisKey key ? key.Prepend(keyPrefix) : argument;
}
