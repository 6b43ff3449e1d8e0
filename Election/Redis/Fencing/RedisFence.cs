using AspireElection.Stores.Redis;
using AspireElection.Telemetry;
using AspireElection.Timing;
using StackExchange.Redis;

namespace AspireElection.Fencing;

/// <summary>
/// Fenced writes to Redis: a leader's write is rejected once a newer term has written. The check and the write run
/// atomically in one script.
/// </summary>
/// <remarks>
/// The fence is the key <c>election:{name}:fence</c> in the target database. It rejects a term if a newer term has
/// written to that database, or has been granted by an election that is stored in that database. It also rejects an
/// equal token with a different holder. In a cluster, the keys must have the fence's hash tag, <c>{name}</c>.
/// </remarks>
public static class RedisFence
{
    /// <summary>Sets one key unless the term is stale.</summary>
    /// <param name="database">The target database. It does not have to be the one that stores the election.</param>
    /// <param name="term">The term that fences the write.</param>
    /// <param name="key">The key to set.</param>
    /// <param name="value">The new value.</param>
    /// <param name="expiry">The time to live, at least 1 ms; null for no expiry.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait, not the write. The Redis client may have no timeout.
    /// </param>
    /// <exception cref="StaleTermException">The term is stale. Nothing was written.</exception>
    /// <exception cref="StoreUnavailableException">The server is unsafe for a fence. Nothing was written.</exception>
    /// <exception cref="RedisException">
    /// The server was unreachable or returned an error. The write may have been applied.
    /// </exception>
    public static Task SetAsync(
        IDatabase database,
        Term term,
        RedisKey key,
        RedisValue value,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default) =>
        SetAsync(database, term, [KeyValuePair.Create(key, value)], expiry, cancellationToken);

    /// <summary>Sets one key unless the term is stale, optionally on an evicting server.</summary>
    /// <param name="database">The target database. It does not have to be the one that stores the election.</param>
    /// <param name="term">The term that fences the write.</param>
    /// <param name="key">The key to set.</param>
    /// <param name="value">The new value.</param>
    /// <param name="allowEviction">
    /// Whether to use a server that has <c>maxmemory</c> and an <c>allkeys-*</c> policy. When such a server is full, it
    /// can evict the fence, and then accepts a stale write.
    /// </param>
    /// <param name="expiry">The time to live, at least 1 ms; null for no expiry.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait, not the write. The Redis client may have no timeout.
    /// </param>
    /// <exception cref="StaleTermException">The term is stale. Nothing was written.</exception>
    /// <exception cref="StoreUnavailableException">The server is unsafe for a fence. Nothing was written.</exception>
    /// <exception cref="RedisException">
    /// The server was unreachable or returned an error. The write may have been applied.
    /// </exception>
    public static Task SetAsync(
        IDatabase database,
        Term term,
        RedisKey key,
        RedisValue value,
        bool allowEviction,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default) =>
        SetAsync(database, term, [KeyValuePair.Create(key, value)], allowEviction, expiry, cancellationToken);

    /// <summary>Sets several keys atomically unless the term is stale.</summary>
    /// <param name="database">The target database. It does not have to be the one that stores the election.</param>
    /// <param name="term">The term that fences the write.</param>
    /// <param name="entries">
    /// The keys and values to set. They are written by one script, so avoid passing thousands.
    /// </param>
    /// <param name="expiry">The time to live, at least 1 ms; null for no expiry.</param>
    /// <param name="cancellationToken">Cancels the wait, not the write. The Redis client may have no timeout.</param>
    /// <exception cref="StaleTermException">The term is stale. Nothing was written.</exception>
    /// <exception cref="StoreUnavailableException">The server is unsafe for a fence. Nothing was written.</exception>
    /// <exception cref="RedisException">
    /// The server was unreachable or returned an error. The write may have been applied.
    /// </exception>
    public static Task SetAsync(
        IDatabase database,
        Term term,
        IReadOnlyCollection<KeyValuePair<RedisKey, RedisValue>> entries,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default) =>
        SetAsync(database, term, entries, allowEviction: false, expiry, cancellationToken);

    /// <summary>Sets several keys atomically unless the term is stale, optionally on an evicting server.</summary>
    /// <param name="database">The target database. It does not have to be the one that stores the election.</param>
    /// <param name="term">The term that fences the write.</param>
    /// <param name="entries">
    /// The keys and values to set. They are written by one script, so avoid passing thousands.
    /// </param>
    /// <param name="allowEviction">
    /// Whether to use a server that has <c>maxmemory</c> and an <c>allkeys-*</c> policy. When such a server is full, it
    /// can evict the fence, and then accepts a stale write.
    /// </param>
    /// <param name="expiry">The time to live, at least 1 ms; null for no expiry.</param>
    /// <param name="cancellationToken">Cancels the wait, not the write. The Redis client may have no timeout.</param>
    /// <exception cref="StaleTermException">The term is stale. Nothing was written.</exception>
    /// <exception cref="StoreUnavailableException">The server is unsafe for a fence. Nothing was written.</exception>
    /// <exception cref="RedisException">
    /// The server was unreachable or returned an error. The write may have been applied.
    /// </exception>
    public static async Task SetAsync(
        IDatabase database,
        Term term,
        IReadOnlyCollection<KeyValuePair<RedisKey, RedisValue>> entries,
        bool allowEviction,
        TimeSpan? expiry = null,
        CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(term);
        ArgumentNullException.ThrowIfNull(entries);
        if (expiry is { } timeToLive)
            ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeSpan.FromMilliseconds(1), nameof(expiry));
        var rules = allowEviction ? ServerRules.OnePrimary : ServerRules.KeepsKeys;
        var servers = ServerCheck.For(database.Multiplexer, database.Database, rules, BootClock.Instance);
        await servers.VerifyAsync().AbandonOn(cancellationToken);
        var target = new RedisTarget(database, keyPrefix: "");
        var response = await SendAsync(target, term, entries, expiry).WaitAsync(cancellationToken);
        ThrowIfRefused(response, term);
    }

    /// <summary>Sends a fenced write. The caller must pass the response to <see cref="ThrowIfRefused"/>.</summary>
    internal static Task<RedisResult> SendAsync(
        RedisTarget target,
        Term term,
        IReadOnlyCollection<KeyValuePair<RedisKey, RedisValue>> entries,
        TimeSpan? expiry)
    {
        RedisKey[] keys = [RedisKeys.Fence(term.Election), .. entries.Select(static e => e.Key)];
        RedisValue[] values =
        [
            term.Token,
            term.Candidate.ToString(),
            (long)(expiry?.TotalMilliseconds ?? 0),
            .. entries.Select(static e => e.Value),
        ];
        return target.EvaluateAsync(RedisScript.FencedSet, keys, values);
    }

    internal static void ThrowIfRefused(RedisResult response, Term term)
    {
        if ((int)response == 0)
        {
            ElectionTelemetry.StaleWriteRefused(term, "redis");
            throw new StaleTermException(term);
        }
    }
}
