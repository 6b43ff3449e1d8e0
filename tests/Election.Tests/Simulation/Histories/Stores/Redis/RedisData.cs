using System.Globalization;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>The keys of a simulated Redis, and the commands that the store's scripts use.</summary>
/// <param name="microseconds">The server's clock.</param>
/// <param name="publish">Publishes a message and returns the number of subscribers that received it.</param>
internal sealed class RedisData(Func<long> microseconds, Func<string, string, long> publish)
{
    private readonly Dictionary<string, object> _values = [];
    private readonly Dictionary<string, long> _ends = [];

    /// <summary>
    /// Returns when the key expires, in milliseconds on the server's clock, or null if it does not exist.
    /// </summary>
    public long? EndOf(string key) => Find<string>(key) is null ? null : _ends.GetValueOrDefault(key, long.MaxValue);

    /// <returns>A string, an integer, an array of results or null, as <c>redis.call</c> returns them.</returns>
    public object? Do(string command, string[] with) => command switch
    {
        "TIME" => new object[] { Text(microseconds() / 1_000_000), Text(microseconds() % 1_000_000) },
        "PUBLISH" => publish(with[0], with[1]),
        "GET" => Find<string>(with[0]),
        "SET" => Set(with),
        "DEL" => _values.Remove(with[0]) ? 1L : 0L,
        "PTTL" => Find<string>(with[0]) is null ? -2L : _ends.TryGetValue(with[0], out var end) ? Math.Max(0, end - Milliseconds) : -1L,
        "PEXPIRE" => Find<string>(with[0]) is null ? 0L : End(with[0], with[1]),
        "HGET" => Hash(with[0]).GetValueOrDefault(with[1]),
        "HMGET" => with[1..].Select(object? (field) => Hash(with[0]).GetValueOrDefault(field)).ToArray(),
        "HGETALL" => Hash(with[0]).SelectMany(f => new object[] { f.Key, f.Value }).ToArray(),
        "HLEN" => (long)Hash(with[0]).Count,
        "HSET" => with[1..].Chunk(2).LongCount(f => Put(Hash(with[0]), f[0], f[1])),
        "HSETNX" => Hash(with[0]).TryAdd(with[1], with[2]) ? 1L : 0L,
        "HDEL" => Hash(with[0]).Remove(with[1]) ? 1L : 0L,
        "HINCRBY" => Add(Hash(with[0]), with[1], Whole(with[2])),
        "ZADD" => Put(Ranks(with[0]), with[2], Whole(with[1])) ? 1L : 0L,
        "ZREM" => Ranks(with[0]).Remove(with[1]) ? 1L : 0L,
        "ZCARD" => (long)Ranks(with[0]).Count,
        "ZRANK" => Array.IndexOf(Ranked(with[0]), with[1]) is >= 0 and var rank ? (long)rank : null,
        "ZRANGE" => Ranked(with[0])[(int)Whole(with[1])..(int)Math.Min(Whole(with[2]) + 1, Ranks(with[0]).Count)],
        _ => throw new NotSupportedException($"The simulated Redis does not implement {command}."),
    };

    private long Milliseconds => microseconds() / 1000;

    private T? Find<T>(string key)
        where T : class
    {
        if (_ends.TryGetValue(key, out var end) && Milliseconds > end)
        {
            _values.Remove(key);
            _ends.Remove(key);
        }

        return _values.GetValueOrDefault(key) as T;
    }

    private Dictionary<string, string> Hash(string key) => Found<Dictionary<string, string>>(key);

    private Dictionary<string, long> Ranks(string key) => Found<Dictionary<string, long>>(key);

    private T Found<T>(string key)
        where T : class, new()
    {
        if (Find<T>(key) is not { } found)
            _values[key] = found = new T();
        return found;
    }

    private string[] Ranked(string key) =>
        [.. Ranks(key).OrderBy(m => m.Value).ThenBy(m => m.Key, StringComparer.Ordinal).Select(m => m.Key)];

    private string? Set(string[] with)
    {
        if (with.Contains("NX") && Find<string>(with[0]) is not null)
            return null;
        _values[with[0]] = with[1];
        _ends.Remove(with[0]);
        if (Array.IndexOf(with, "PX") is > 0 and var px)
            End(with[0], with[px + 1]);
        return "OK";
    }

    private long End(string key, string milliseconds)
    {
        _ends[key] = Milliseconds + Whole(milliseconds);
        return 1;
    }

    private static bool Put<T>(Dictionary<string, T> values, string name, T value)
    {
        var isNew = !values.ContainsKey(name);
        values[name] = value;
        return isNew;
    }

    private static long Add(Dictionary<string, string> hash, string field, long amount)
    {
        var sum = Whole(hash.GetValueOrDefault(field, "0")) + amount;
        hash[field] = Text(sum);
        return sum;
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static long Whole(string text) => (long)double.Parse(text, CultureInfo.InvariantCulture);
}
