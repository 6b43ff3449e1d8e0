using AspireElection.Tests.Servers;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests that an unresponsive leader loses its lease after exactly the lease duration, regardless of other server
/// activity.
/// </summary>
[AlsoTimed]
public sealed class UnresponsiveLeaderTests(PostgresServer server)
    : PostgresFacts(server), IClassFixture<PostgresServer>
{
    [Theory]
    [InlineData("Pooling=true;Minimum Pool Size=1")]
    [InlineData("Keepalive=1;Command Timeout=3")]
    [InlineData(
        "Max Auto Prepare=20;Enlist=true;Options=-c idle_session_timeout=3000 -c statement_timeout=3000 -c " +
        "lock_timeout=3000")]
    public async Task Connection_string_settings_neither_prolong_nor_shorten_an_unrenewed_lease(string extraSettings)
    {
        var leaseDuration = TestLeases.Short;
        var store = CreateStore($"{Server.ConnectionString};{extraSettings}");
        var renewRequested = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        // The candidate waits for longer than any timeout in the connection string.
        var firstStore = CreateStore();
        var first = await Acquire(firstStore, CreateCandidacy("node-0"));
        var waiting = Acquire(
            store,
            CreateCandidacy("node-1", leaseDuration, renewNow: () => renewRequested.SetResult(Clock.GetTimestamp())));
        await UntilWaiting(1);
        await Until(async () => await QueryScalarAsync<bool>(
            "SELECT clock_timestamp() - query_start > interval '3500 ms' FROM pg_stat_activity WHERE " +
            "application_name = 'AspireElection 0 node-1'"),
            "one wait statement has outlasted the timeouts");
        var released = Clock.GetTimestamp();
        await firstStore.ReleaseAsync(first.Term, TestCancellation);
        var grant = await waiting;
        AssertLasted(leaseDuration, grant.AnchoredAt, await renewRequested.Task.WaitAsync(WaitTimeout));
        Assert.True(grant.AnchoredAt >= released);
    }

    [Fact]
    public async Task Locked_tables_prevent_neither_the_renewal_nor_the_expiry_of_a_lease()
    {
        var leaseDuration = TestLeases.Short;
        var store = CreateStore();
        var renewRequested = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(
            store,
            CreateCandidacy("node-1", leaseDuration, renewNow: () => renewRequested.SetResult(Clock.GetTimestamp())));
        await using var transaction =
            await LockAsync("LOCK TABLE election_terms, node_records IN ACCESS EXCLUSIVE MODE");
        long last;
        using var cadence = new PeriodicTimer(leaseDuration / 8, Clock);
        do
        {
            last = Clock.GetTimestamp();
            Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant, leaseDuration));
        }
        while (Since(grant.AnchoredAt) < leaseDuration * 1.5 && await cadence.WaitForNextTickAsync());
        AssertLasted(leaseDuration, last, await renewRequested.Task.WaitAsync(WaitTimeout));

        // The next candidate cannot record its term while the tables are locked, and the error explains why.
        var refused = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Acquire(CreateStore(), CreateCandidacy("node-2", leaseDuration)));
        Assert.Contains("another session has locked the election's tables", refused.Message, StringComparison.Ordinal);
        await transaction.RollbackAsync();
        await Acquire(CreateStore(), CreateCandidacy("node-2", leaseDuration));
    }

    [Fact]
    public async Task A_flood_of_notifications_does_not_prolong_the_lease_of_a_frozen_leader()
    {
        var leaseDuration = TestLeases.Short;
        await using var frozen = new WorkerProcess(
            $"--node-id frozen --lock-name {Election} --lease-duration {leaseDuration.TotalSeconds}s",
            $"ConnectionStrings__postgres={Server.ConnectionString}");
        await Wait.UntilAsync(
            () => frozen.BecameLeader, "the worker starts and leads", within: TimeSpan.FromMinutes(1));
        var next = Acquire(CreateStore(), CreateCandidacy("next", leaseDuration));
        await UntilWaiting(1);
        Signal.Send(frozen.Id, Signal.Stop);
        var stopped = Clock.GetTimestamp();
        var flood = new string('x', 7900);
        while (!next.IsCompleted && Since(stopped) < WaitTimeout)
        {
            await QueryScalarAsync<long>(
                "SELECT count(pg_notify('aspire_election', n || $1)) FROM generate_series(1, 200) AS n", flood);
            // At 1.6 MB of notifications per statement, the socket buffers stay full despite this delay, which saves
            // CPU time.
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        Assert.True(next.IsCompleted, "The frozen leader kept its lease for as long as the notifications lasted.");
        var grant = await next;
        var failoverTime = TimeSpan.FromSeconds((double)(grant.AnchoredAt - stopped) / Clock.TimestampFrequency);
        TimingBounds.AssertAtMost(leaseDuration + TimeSpan.FromSeconds(5), failoverTime, "The failover");
    }

    private static void AssertLasted(TimeSpan leaseDuration, long from, long to)
    {
        var lasted = TimeSpan.FromSeconds((double)(to - from) / Clock.TimestampFrequency);
        Assert.True(
            lasted >= leaseDuration - TimeSpan.FromMilliseconds(2),
            $"The lease ended {(leaseDuration - lasted).TotalMilliseconds:0.0} ms early, " +
            "within the leader's trust window.");
        TimingBounds.AssertAtMost(leaseDuration + TimeSpan.FromSeconds(5), lasted, "Ending the idle session");
    }
}
