using System.Collections.Concurrent;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres.SharedSessions;

/// <summary>
/// Base class for tests of PostgreSQL sessions that several elections share, with helpers for running many elections
/// and inspecting their locks.
/// </summary>
public abstract class SharedSessionFacts(PostgresServer server) : PostgresFacts(server)
{
    /// <summary>
    /// The time at which the store asked each leader to renew immediately, keyed by election and node.
    /// </summary>
    protected ConcurrentDictionary<string, long> RenewRequests { get; } = new();

    /// <summary>
    /// Creates a TCP proxy. If all connections of a store go through it, a proxy fault looks to the server like a fault
    /// of that store's process.
    /// </summary>
    internal TcpProxy CreateProxy() => DisposeAfterTest(new TcpProxy(Server.Port));

    /// <inheritdoc cref="ElectionOptions.FailoverOnDisconnect"/>
    protected bool FailoverOnDisconnect { get; set; }

    protected string[] Elections(int count) => [.. Enumerable.Range(0, count).Select(n => $"{Election}-{n}")];

    protected Candidacy CandidacyFor(string election, string node, TimeSpan? leaseDuration = null, int priority = 0) =>
        new(
            election, new CandidateId(node, Guid.NewGuid().ToString("N")), leaseDuration ?? LongLease, priority, null,
            () => RenewRequests.TryAdd($"{election} {node}", Clock.GetTimestamp()))
        {
            FailoverOnDisconnect = FailoverOnDisconnect,
        };

    /// <summary>
    /// Acquires the leases on the thread pool, because the test's synchronization context would start a thread for each
    /// of thousands of continuations.
    /// </summary>
    protected Task<Grant[]> AcquireAll(
        IElectionStore store, IEnumerable<string> elections, string node, TimeSpan? leaseDuration = null) =>
        Task.Run(() => Task.WhenAll(elections.Select(e => Acquire(store, CandidacyFor(e, node, leaseDuration)))));

    protected Task UntilRegistered(IReadOnlyCollection<string> elections, int waitersPerElection = 1) => Until(
        async () =>
            await QueryScalarAsync<long>(
                "SELECT count(*) FROM election_waiters WHERE election = ANY ($1)", (object)elections.ToArray())
                == elections.Count * waitersPerElection,
        $"each of {elections.Count} leases has {waitersPerElection} waiter(s)");

    /// <summary>
    /// Waits until each session that holds one of the leases has the given number of sessions waiting for it.
    /// </summary>
    protected Task UntilWatched(IReadOnlyCollection<string> elections, int watchers = 1) => Until(
        async () => await QueryScalarAsync<bool>("""
            WITH held AS (SELECT DISTINCT lock_key FROM election_terms WHERE election = ANY ($1))
            SELECT (SELECT count(*) FROM pg_locks w JOIN held ON (w.classid::bigint << 32 | w.objid::bigint) = lock_key
                WHERE w.locktype = 'advisory' AND w.objsubid = 1 AND NOT w.granted) = $2 * (SELECT count(*) FROM held)
            """, (object)elections.ToArray(), (long)watchers),
        "the holders are watched");

    protected Task<int[]> HoldersOf(IEnumerable<string> elections) => QueryScalarAsync<int[]>("""
        SELECT coalesce(array_agg(DISTINCT pid), '{}') FROM pg_locks
        WHERE locktype = 'advisory' AND granted AND objsubid = 1 AND (classid::bigint << 32 | objid::bigint) = ANY ($1)
        """, Keys(elections));

    /// <summary>Renews all leases concurrently and asserts that each renewal has the expected result.</summary>
    protected static async Task AssertAllAsync(
        RenewAnswer expected, IElectionStore store, IEnumerable<Grant> grants, TimeSpan? leaseDuration = null) =>
        Assert.All(await Task.WhenAll(grants.Select(g => Renew(store, g, leaseDuration))), result =>
            Assert.Equal(expected, result));

    protected static long[] Keys(IEnumerable<string> elections) =>
        [.. elections.Select(election => AdvisoryLockKeys.For(election, "public"))];
}
