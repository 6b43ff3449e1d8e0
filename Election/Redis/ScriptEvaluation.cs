using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>Runs scripts by their hash, and sends their text only to a server that does not know them.</summary>
internal static class ScriptEvaluation
{
    public static async Task<RedisResult> EvaluateAsync(
        this IDatabase database, RedisScript script, RedisKey[] keys, RedisValue[] values)
    {
        try
        {
            return await database.ScriptEvaluateAsync(script.Hash, keys, values);
        }
        catch (RedisServerException exception) when (IsUnknownScript(exception))
        {
            // The server is new or has restarted. Use EVAL, because the client's record of which server has which
            // script may predate the restart.
            return await database.ExecuteAsync("EVAL", Arguments(script.Text, keys, values));
        }
    }

    public static bool IsUnknownScript(RedisServerException exception) =>
        exception.Message.StartsWith("NOSCRIPT", StringComparison.Ordinal);

    /// <summary>The arguments of EVAL or EVALSHA.</summary>
    public static object[] Arguments(string textOrHash, RedisKey[] keys, RedisValue[] values) =>
        [textOrHash, keys.Length, .. keys.Select(static k => (object)k), .. values.Select(static v => (object)v)];
}
