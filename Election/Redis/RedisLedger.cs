using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Stores the ledger in Redis: values in one hash and each log in a list. One script checks the fencing token and
/// writes.
/// </summary>
internal sealed class RedisLedger(RedisCalls calls)
{
    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken)
    {
        var entries = await calls.ExecuteAsync(db => db.HashGetAllAsync(RedisKeys.Ledger(election)), cancellationToken);
        return entries
            .Select(e => KeyValuePair.Create((string)e.Name!, (string)e.Value!))
            .Where(e => e.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(StringComparer.Ordinal);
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
