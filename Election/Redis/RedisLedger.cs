using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Stores the ledger in Redis: values in one hash and each log in a list. One script checks the fencing token and
/// writes.
/// </summary>
internal sealed class RedisLedger(RedisCalls calls)
{
    /// <summary>More fields than any ledger has. Redis multiplies it by ten, which must fit into 32 bits.</summary>
    private const int PageSize = 100_000_000;

    /// <summary>Whether the user may not call HSCAN. It is not tried again, because Redis logs denials.</summary>
    private volatile bool _isScanDenied;

    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        var ledger = RedisKeys.Ledger(election);
        var fields = await calls.ExecuteAsync(
            async db => await TryScanAsync(db, ledger, prefix) ??
                await db.EvaluateAsync(RedisScript.ReadPrefix, [ledger], [prefix]),
            cancellationToken);
        Dictionary<string, string> values = [];
        foreach (var field in ((string[])fields!).Chunk(2))
        {
            // Garnet's patterns ignore case.
            if (field[0].StartsWith(prefix, StringComparison.Ordinal))
                values[field[0]] = field[1];
        }

        return values;
    }

    public async ValueTask<string?> ReadValueAsync(string election, string key, CancellationToken cancellationToken) =>
        (string?)await calls.ExecuteAsync(
            db => db.ExecuteAsync("HGET", RedisKeys.Ledger(election), key), cancellationToken);

    public async Task<Dictionary<string, string>[]> ReadValuesAsync(
        string[] elections, string[] keys, CancellationToken cancellationToken)
    {
        // The commands are pipelined. Each has one key, because the ledgers of a cluster are in different slots.
        var reads = elections.Select(async election =>
        {
            var values = await calls.ExecuteAsync(
                db => db.ExecuteAsync("HMGET", [RedisKeys.Ledger(election), .. keys]), cancellationToken);
            return keys.Zip((string?[])values!).Where(entry => entry.Second is not null)
                .ToDictionary(entry => entry.First, entry => entry.Second!);
        });
        return await Task.WhenAll(reads);
    }

    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken) =>
        ChangeAsync(term, key, [value], cancellationToken);

    public ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken) =>
        ChangeAsync(term, key, [], cancellationToken);

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        return WriteAsync(
            RedisScript.Append, term, [RedisKeys.Log(term.Election, log)], [entry, keep], cancellationToken);
    }

    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken)
    {
        var entries =
            await calls.ExecuteAsync(db => db.ListRangeAsync(RedisKeys.Log(election, log)), cancellationToken);
        return [.. entries.Select(e => (string)e!)];
    }

    /// <summary>
    /// Filters the hash with one command, which takes the server far less time than a script. Returns null if that is
    /// denied or incomplete, because several pages would not be one snapshot.
    /// </summary>
    private async Task<RedisResult?> TryScanAsync(RedisTarget db, RedisKey ledger, string prefix)
    {
        if (_isScanDenied)
            return null;

        var pattern = string.Concat(prefix.Select(c => c is '*' or '?' or '[' or '\\' ? $"\\{c}" : $"{c}")) + "*";
        try
        {
            var page = await db.ExecuteAsync("HSCAN", ledger, 0, "MATCH", pattern, "COUNT", PageSize);
            return (string?)page[0] == "0" ? page[1] : null;
        }
        catch (RedisServerException exception) when (IsScanDenied(exception.Message))
        {
            _isScanDenied = true;
            return null;
        }
    }

    private static bool IsScanDenied(string error) =>
        error.StartsWith("NOPERM", StringComparison.Ordinal) ||
        error.StartsWith("ERR unknown", StringComparison.Ordinal);

    /// <summary>Without a value, the script deletes the key.</summary>
    private ValueTask ChangeAsync(Term term, string key, RedisValue[] value, CancellationToken cancellationToken)
    {
        var stamp = WriteStamp.Next(term);
        return WriteAsync(
            RedisScript.Write,
            term,
            [RedisKeys.Ledger(term.Election), RedisKeys.Stamps(term.Election)],
            [key, stamp.Writer, stamp.Sequence, .. value],
            cancellationToken);
    }

    private async ValueTask WriteAsync(
        RedisScript script, Term term, RedisKey[] targets, RedisValue[] values, CancellationToken cancellationToken)
    {
        RedisKey[] keys = [RedisKeys.Fence(term.Election), .. targets];
        RedisValue[] arguments = [term.Token, term.Candidate.ToString(), .. values];
        var result = await calls.ExecuteAsync(db => db.EvaluateAsync(script, keys, arguments), cancellationToken);
        if ((int)result == 0)
            throw new StaleTermException(term);
    }
}
