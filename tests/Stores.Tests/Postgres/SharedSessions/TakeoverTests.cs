using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Tests.Postgres.SharedSessions;

/// <summary>Tests the failover and handover from a process that holds many leases.</summary>
[Collection(SharedSessionsPostgres.Name)]
public sealed class TakeoverTests(PostgresServer server, ITestOutputHelper output) : SharedSessionFacts(server)
{
    [Fact]
    public async Task The_leases_of_a_session_that_an_administrator_terminates_fail_over_immediately()
    {
        FailoverOnDisconnect = true;
        var (one, two, elections) = (CreateStore(), CreateStore(), Elections(50));
        await AcquireAll(one, elections, "node-1");
        var next = AcquireAll(two, elections, "node-2");
        await UntilRegistered(elections);
        await UntilWatched(elections);
        var before = Clock.GetTimestamp();
        await QueryScalarAsync<long>(
            "SELECT count(pg_terminate_backend(pid)) FROM unnest($1::int[]) AS pid", await HoldersOf(elections));
        Print(before, await next);
        await AssertAllAsync(RenewAnswer.Renewed, two, await next);
        await Until(
            () => RenewRequests.Keys.Count(d => d.EndsWith("node-1", StringComparison.Ordinal)) == 50,
            "all previous leaders are notified");
    }

    [Fact, AlsoTimed]
    public async Task The_leases_of_a_killed_process_fail_over_immediately_to_the_highest_ranked_candidate()
    {
        FailoverOnDisconnect = true;
        var process = CreateProxy();
        var (one, two, three, elections) = (CreateStore(Through(process)), CreateStore(), CreateStore(), Elections(50));
        await AcquireAll(one, elections, "node-1");
        var later = elections.Select(e => Campaign(three, CandidacyFor(e, "node-3"))).ToArray();
        await UntilRegistered(elections);
        var next = elections.Select(e => Campaign(two, CandidacyFor(e, "node-2"))).ToArray();
        await UntilRegistered(elections, 2);
        await UntilWatched(elections, 2);
        var before = Clock.GetTimestamp();
        process.Refuse();
        var acquired = await Task.WhenAll(next.Zip(later, (first, second) => Task.WhenAny(first, second).Unwrap()))
            .WaitAsync(WaitTimeout);
        Assert.All(acquired, grant => AssertPreferred("node-2", grant, before));
        Print(before, acquired);
        Assert.Equal(elections.Length, next.Concat(later).Count(campaign => campaign.IsCompleted));
    }

    [Fact]
    public async Task The_leases_of_a_frozen_process_fail_over_only_after_the_lease_duration()
    {
        var leaseDuration = TestLeases.Short;
        var process = CreateProxy();
        var (one, two, elections) = (CreateStore(Through(process)), CreateStore(), Elections(20));
        var grants = await AcquireAll(one, elections, "node-1", leaseDuration);
        var next = AcquireAll(two, elections, "node-2", leaseDuration);
        await UntilRegistered(elections);
        await UntilWatched(elections);
        await AssertAllAsync(RenewAnswer.Renewed, one, grants, leaseDuration);
        // The leaders' trust windows start no earlier than this timestamp, which precedes their last renewal.
        var sent = Clock.GetTimestamp();
        await AssertAllAsync(RenewAnswer.Renewed, one, grants, leaseDuration);
        process.BlackHole();
        var acquired = await next;
        Assert.All(
            acquired,
            t =>
                Assert.True(
                    t.AnchoredAt >= sent + leaseDuration.ToTicksOf(Clock),
                    "The lease was acquired within the previous leader's trust window."));
        Print(sent, acquired);
        process.Heal();
        await AssertAllAsync(RenewAnswer.Lost, one, grants, leaseDuration);
        await AssertAllAsync(RenewAnswer.Renewed, two, acquired, leaseDuration);
    }

    [Fact]
    public async Task Leases_of_more_holder_sessions_than_a_store_can_watch_are_acquired_by_polling()
    {
        FailoverOnDisconnect = true;
        var elections = Elections(10);
        foreach (var election in elections)
            await Acquire(CreateStore(), CandidacyFor(election, "node-1"));
        var next = AcquireAll(CreateStore(), elections, "node-2", TimeSpan.FromSeconds(10));
        await UntilRegistered(elections);
        await Until(async () => await QueryScalarAsync<long>("""
            SELECT count(*) FROM pg_locks JOIN pg_database d ON d.oid = database
            WHERE locktype = 'advisory' AND NOT granted AND datname = current_database()
            """) == 8, "eight holders are watched");
        var before = Clock.GetTimestamp();
        await QueryScalarAsync<long>(
            "SELECT count(pg_terminate_backend(pid)) FROM unnest($1::int[]) AS pid", await HoldersOf(elections));
        Print(before, await next);
    }

    [Fact]
    public async Task Each_lease_of_an_ended_session_passes_on_only_when_its_leader_has_released_it()
    {
        var (one, two, elections) = (CreateStore(), CreateStore(), Elections(50));
        var grants = await AcquireAll(one, elections, "node-1");
        var next = elections.Select(e => Acquire(two, CandidacyFor(e, "node-2"))).ToArray();
        await UntilRegistered(elections);
        await QueryScalarAsync<long>(
            "SELECT count(pg_terminate_backend(pid)) FROM unnest($1::int[]) AS pid", await HoldersOf(elections));
        await Until(() => RenewRequests.Count == elections.Length, "all leaders are notified");

        await Task.WhenAll(grants.Skip(1).Select(g => one.ReleaseAsync(g.Term, TestCancellation).AsTask()));

        await Task.WhenAll(next.Skip(1));
        Assert.False(next[0].IsCompleted, "The lease was acquired before its leader had released it.");
        await one.ReleaseAsync(grants[0].Term, TestCancellation);
        await next[0];
    }

    [Fact]
    public async Task An_advisory_lock_that_another_application_holds_is_reported()
    {
        var key = AdvisoryLockKeys.For(Election, "public");
        var store = CreateStore();
        await CreateTablesAsync();
        await using var other = await Source.OpenConnectionAsync();
        await using var acquireLock =
            new NpgsqlCommand($"SET application_name = 'nightly report'; SELECT pg_advisory_lock({key})", other);
        await acquireLock.ExecuteNonQueryAsync();
        var refused =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-1")));
        Assert.Contains("does not lead", refused.Message, StringComparison.Ordinal);
        await acquireLock.DisposeAsync();
        await using var releaseLock =
            new NpgsqlCommand($"SELECT pg_advisory_unlock({key}); RESET application_name", other);
        await releaseLock.ExecuteNonQueryAsync();
        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Fact, Suite(TestSuite.Timing)]
    public async Task Five_thousand_leases_of_a_killed_process_fail_over()
    {
        FailoverOnDisconnect = true;
        var proxy = CreateProxy();
        var (one, two, elections) = (CreateStore(Through(proxy)), CreateStore(), Elections(5000));
        var startedAt = Clock.GetTimestamp();
        Print(startedAt, await AcquireAll(one, elections, "node-1"));
        var next = AcquireAll(two, elections, "node-2");
        await UntilRegistered(elections);
        await UntilWatched(elections);
        var before = Clock.GetTimestamp();
        proxy.Refuse();
        Print(before, await next);
        await AssertAllAsync(RenewAnswer.Renewed, two, await next);
        startedAt = Clock.GetTimestamp();
        await Task.WhenAll((await next).Select(g => two.ReleaseAsync(g.Term, CancellationToken.None).AsTask()));
        output.WriteLine($"released within {Since(startedAt).TotalMilliseconds:0} ms");
        Assert.Empty(await HoldersOf(elections));
    }

    [Fact]
    public async Task Resigning_from_one_election_wakes_its_waiter_and_does_not_affect_the_others()
    {
        var (one, two, elections) = (CreateStore(), CreateStore(), Elections(20));
        var grants = await AcquireAll(one, elections, "node-1");
        var waiting = elections.Select(e => Acquire(two, CandidacyFor(e, "node-2"))).ToArray();
        await UntilRegistered(elections);
        await UntilWatched(elections);
        var times = new List<double>();
        for (var n = 0; n < 10; n++)
        {
            var before = Clock.GetTimestamp();
            await one.ReleaseAsync(grants[n].Term, CancellationToken.None);
            times.Add(Milliseconds(before, await waiting[n]));
        }

        output.WriteLine(
            $"resign to next term: median {times.Order().ElementAt(5):0.0} ms, worst {times.Max():0.0} ms");
        Assert.All(waiting.Skip(10), w => Assert.False(w.IsCompleted));
        await AssertAllAsync(RenewAnswer.Renewed, one, grants.Skip(10));
    }

    private void Print(long before, IReadOnlyCollection<Grant> acquired)
    {
        var times = acquired.Select(t => Milliseconds(before, t)).Order().ToList();
        output.WriteLine(
            $"{times.Count} leases acquired: first after {times[0]:0.0} ms, median {times[times.Count / 2]:0.0} ms, " +
            $"last {times[^1]:0.0} ms");
    }

    private static double Milliseconds(long before, Grant grant) =>
        (grant.AnchoredAt - before) * 1000.0 / Clock.TimestampFrequency;
}
