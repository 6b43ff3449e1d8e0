namespace AspireElection.Stores.Tests;

/// <summary>Lease durations for tests that wait for a lease to expire, and must still pass if the machine stalls for two seconds.</summary>
internal static class TestLeases
{
    /// <summary>For a PostgreSQL session, and for a <see cref="Candidate"/>, which repeats a request that timed out.</summary>
    public static readonly TimeSpan Short = TimeSpan.FromSeconds(6);

    /// <summary>For direct calls to the Redis, etcd and Kubernetes stores, whose requests time out after a third of the lease duration.</summary>
    public static readonly TimeSpan ForDirectCalls = TimeSpan.FromSeconds(9);
}
