using System.Text.Json.Serialization.Metadata;
using AspireElection.Jobs;

namespace AspireElection.Caching;

/// <summary>Options of a <see cref="WarmCache{T}"/>.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class CacheWarmingOptions<T>
{
    /// <summary>
    /// How long a value is served after its load, from two periods to ten years. The default, null, is six periods and
    /// at least five minutes.
    /// </summary>
    public TimeSpan? MaxAge { get; set; }

    /// <summary>
    /// How long a read without a value waits for the migrations and the leader's load, at most one day. The replica
    /// then loads for itself, or throws if the migrations have not succeeded. It also limits a refresh. The default is
    /// 30 seconds.
    /// </summary>
    public TimeSpan ReadTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The job's retry policy. Its <see cref="JobRetry.TimeLimit"/> defaults to <see cref="MaxAge"/>, and also applies
    /// if a replica loads for itself. The default, null, is <see cref="JobRetry.Default"/>.
    /// </summary>
    public JobRetry? Retry { get; set; }

    /// <summary>
    /// The JSON contract of the value, which a trimmed application must set. It is used unchanged. The default, null,
    /// uses reflection with the web defaults, and also restores public fields, non-public setters and get-only
    /// properties. With either, a replica uses a shared value only if the writer's type has all its members,
    /// and JSON has not changed it.
    /// </summary>
    public JsonTypeInfo<T>? JsonTypeInfo { get; set; }

    /// <summary>
    /// Whether to share a value that JSON changes, for example by dropping a derived type or a string comparer. Every
    /// replica then serves the changed value, and one that JSON cannot write or parse fails the job. With the default,
    /// false, each replica loads such a value for itself. To accept only one loss, use <see cref="LossyMembers"/>.
    /// </summary>
    public bool AllowLossyJson { get; set; }

    /// <summary>
    /// The members that JSON may change, named as in event 125, such as <c>User.PasswordHash</c>. The value is shared
    /// regardless, and readers get these members as parsing leaves them. All other members are still compared.
    /// </summary>
    public ISet<string> LossyMembers { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>
    /// The service key of a Redis client, or else the name of a connection string. The default, null, uses the host's
    /// client, or else that of the election.
    /// </summary>
    public string? ConnectionName { get; set; }

    /// <summary>
    /// The prefix of the cache's keys and its fence, such as <c>shop:</c>. The default, null, is the prefix of an
    /// election on Redis, and otherwise none.
    /// </summary>
    public string? KeyPrefix { get; set; }
}
