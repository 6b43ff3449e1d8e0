namespace AspireElection.Stores.Redis;

/// <summary>Options of the Redis store.</summary>
public sealed class RedisStoreOptions
{
    /// <summary>
    /// A StackExchange.Redis connection string, such as <c>redis:6379,password=…</c>, or a <c>redis://</c> or
    /// <c>rediss://</c> URL. Its client is shared by the host's elections and disposed with the host. It takes
    /// precedence over a name passed to <c>UseRedis</c>. The default, null, uses that name, or else the host's
    /// <see cref="StackExchange.Redis.IConnectionMultiplexer"/>.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// The prefix of all keys and channels, such as <c>shop:</c>. It consists of letters, digits and <c>. _ -</c>, ends
    /// with a colon, and must be the same on every node. The default is no prefix.
    /// </summary>
    public string KeyPrefix { get; set => field = value ?? ""; } = "";

    /// <summary>
    /// The number of replicas that must confirm each term and renewal. Count every replica that could be promoted. The
    /// default, 0, disables confirmation.
    /// </summary>
    public int ConfirmByReplicas { get; set; }

    /// <summary>
    /// Whether to use a server that has <c>maxmemory</c> and an <c>allkeys-*</c> policy. When such a server is full, it
    /// can evict the lease, the fence and the job states, so that two nodes lead, a stale write succeeds or a job runs
    /// again. The default, false, refuses it.
    /// </summary>
    public bool AllowEviction { get; set; }

    /// <param name="hasClient">Whether the application has passed an existing client.</param>
    internal IEnumerable<string> Validate(bool hasClient)
    {
        if (ConnectionString is not null && hasClient)
            yield return $"{nameof(ConnectionString)} is set, but UseRedis was also given a client; remove one of them";
        else if (ConnectionString is not null && Read(ConnectionString).Problem is { } problem)
            yield return $"{nameof(ConnectionString)} {problem}; expected {RedisConnectionString.Formats}";
        if (KeyPrefixes.FindProblem(KeyPrefix) is { } prefixProblem)
            yield return $"{nameof(KeyPrefix)} {prefixProblem}";
        if (ConfirmByReplicas < 0)
            yield return $"{nameof(ConfirmByReplicas)} is {ConfirmByReplicas}; allowed: 0 or more";
    }

    internal static RedisConnectionString Read(string connectionString) =>
        new(connectionString, $"{nameof(RedisStoreOptions)}.{nameof(ConnectionString)}");
}
