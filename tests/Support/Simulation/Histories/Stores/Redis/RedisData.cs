using System.Globalization;
using System.IO.Enumeration;

namespace AspireElection.Tests.Histories;

/// <summary>The keys of a simulated Redis, and the commands that the store's scripts use.</summary>
/// <param name="microseconds">The server's clock.</param>
/// <param name="publish">Publishes a message and returns the number of subscribers that received it.</param>
internal sealed class RedisData(Func<long> microseconds, Func<string, string, long> publish)
{
    private readonly Dictionary<string, object> _values = [];
    private readonly Dictionary<string, long> _expiries = [];

    /// <summary>
    /// Returns when the key expires, in milliseconds on the server's clock, or null if it does not exist.
    /// </summary>
    public long? ExpiryOf(string key) =>
        Find<string>(key) is null ? null : _expiries.GetValueOrDefault(key, long.MaxValue);

    /// <returns>A string, an integer, an array of results or null, as <c>redis.call</c> returns them.</returns>
    public object? Execute(string command, string[] args) => command switch
    {
        "TIME" => new object[] { Text(microseconds() / 1_000_000), Text(microseconds() % 1_000_000) },
        "PUBLISH" => publish(args[0], args[1]),
        "GET" => Find<string>(args[0]),
        "SET" => Set(args),
        "DEL" => _values.Remove(args[0]) ? 1L : 0L,
        "PTTL" =>
            Find<string>(args[0]) is null ? -2L
            : _expiries.TryGetValue(args[0], out var end) ? Math.Max(0, end - Milliseconds) : -1L,
        "PEXPIRE" => Find<string>(args[0]) is null ? 0L : SetExpiry(args[0], args[1]),
        "HGET" => Hash(args[0]).GetValueOrDefault(args[1]),
        "HMGET" => args[1..].Select(object? (field) => Hash(args[0]).GetValueOrDefault(field)).ToArray(),
        "HGETALL" => Hash(args[0]).SelectMany(f => new object[] { f.Key, f.Value }).ToArray(),
        "HSCAN" => new object[] { "0", Scan(args[0], pattern: args[3]) },
        "HLEN" => (long)Hash(args[0]).Count,
        "HSET" => args[1..].Chunk(2).LongCount(f => Put(Hash(args[0]), f[0], f[1])),
        "HSETNX" => Hash(args[0]).TryAdd(args[1], args[2]) ? 1L : 0L,
        "HDEL" => Hash(args[0]).Remove(args[1]) ? 1L : 0L,
        "HINCRBY" => Add(Hash(args[0]), args[1], ParseInteger(args[2])),
        "ZADD" => Put(SortedSet(args[0]), args[2], ParseInteger(args[1])) ? 1L : 0L,
        "ZREM" => SortedSet(args[0]).Remove(args[1]) ? 1L : 0L,
        "ZCARD" => (long)SortedSet(args[0]).Count,
        "ZRANK" => Array.IndexOf(Ranked(args[0]), args[1]) is >= 0 and var rank ? (long)rank : null,
        "ZRANGE" => Ranked(args[0])[
            (int)ParseInteger(args[1])..(int)Math.Min(ParseInteger(args[2]) + 1, SortedSet(args[0]).Count)],
        _ => throw new NotSupportedException($"The simulated Redis does not implement {command}."),
    };

    private long Milliseconds => microseconds() / 1000;

    private object[] Scan(string key, string pattern) =>
    [
        .. Hash(key).Where(field => FileSystemName.MatchesSimpleExpression(pattern, field.Key, ignoreCase: false))
            .SelectMany(field => new object[] { field.Key, field.Value }),
    ];

    private T? Find<T>(string key)
        where T : class
    {
        if (_expiries.TryGetValue(key, out var end) && Milliseconds > end)
        {
            _values.Remove(key);
            _expiries.Remove(key);
        }

        return _values.GetValueOrDefault(key) as T;
    }

    private Dictionary<string, string> Hash(string key) => GetOrCreate<Dictionary<string, string>>(key);

    private Dictionary<string, long> SortedSet(string key) => GetOrCreate<Dictionary<string, long>>(key);

    private T GetOrCreate<T>(string key)
        where T : class, new()
    {
        if (Find<T>(key) is not { } found)
            _values[key] = found = new T();
        return found;
    }

    private string[] Ranked(string key) =>
        [.. SortedSet(key).OrderBy(m => m.Value).ThenBy(m => m.Key, StringComparer.Ordinal).Select(m => m.Key)];

    private string? Set(string[] args)
    {
        if (args.Contains("NX") && Find<string>(args[0]) is not null)
            return null;
        _values[args[0]] = args[1];
        _expiries.Remove(args[0]);
        if (Array.IndexOf(args, "PX") is > 0 and var px)
            SetExpiry(args[0], args[px + 1]);
        return "OK";
    }

    private long SetExpiry(string key, string milliseconds)
    {
        _expiries[key] = Milliseconds + ParseInteger(milliseconds);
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
        var sum = ParseInteger(hash.GetValueOrDefault(field, "0")) + amount;
        hash[field] = Text(sum);
        return sum;
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static long ParseInteger(string text) => (long)double.Parse(text, CultureInfo.InvariantCulture);
}
