namespace AspireElection.Tests;

/// <summary>
/// Lease durations for tests that wait for a lease to expire, and must still pass if the machine stalls for two
/// seconds.
/// </summary>
internal static class TestLeases
{
    /// <summary>
    /// The lease duration for a PostgreSQL session, and for a <see cref="Candidate"/>, which retries a request that
    /// timed out.
    /// </summary>
    public static readonly TimeSpan Short = TimeSpan.FromSeconds(6);

    /// <summary>
    /// The lease duration for direct calls to the Redis, etcd and Kubernetes stores, whose requests time out after a
    /// third of it.
    /// </summary>
    public static readonly TimeSpan ForDirectCalls = TimeSpan.FromSeconds(9);
}
