using AspireElection.Stores.Tests.Servers;
using AspireElection.Workers;

namespace AspireElection.Stores.Tests.Postgres;

/// <summary>
/// Tests that an unresponsive leader loses its lease after exactly the lease duration, regardless of other server
/// activity.
/// </summary>
public sealed class SilenceTests(PostgresServer server) : PostgresFacts(server), IClassFixture<PostgresServer>
{
    [Theory]
    [InlineData("Keepalive=1;Command Timeout=3", Traits = ["Run", "all"])]
    [InlineData("Pooling=true;Minimum Pool Size=1;Multiplexing=true")]
    [InlineData("Max Auto Prepare=20;Enlist=true;Options=-c idle_session_timeout=3000 -c statement_timeout=3000 -c lock_timeout=3000")]
    public async Task Connection_string_settings_neither_prolong_nor_shorten_an_unrenewed_lease(string more)
    {
        var lease = TestLeases.Short;
        var store = NewStore($"{Server.ConnectionString};{more}");
        var doubted = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        // The candidate waits for longer than any timeout in the connection string.
        await Acquire(NewStore(), Stand("node-0"));
        var waiting = Acquire(store, Stand("node-1", lease, renewNow: () => doubted.SetResult(Clock.GetTimestamp())));
        await UntilWaiting(1);
        await Until(async () => await AskAsync<bool>(
            "SELECT clock_timestamp() - query_start > interval '3500 ms' FROM pg_stat_activity WHERE application_name = 'AspireElection 0 node-1'"),
            "one wait statement has outlasted the timeouts");
        var released = Clock.GetTimestamp();
        await TerminateHolderAsync();
        var grant = await waiting;
        AssertLasted(lease, grant.AnchoredAt, await doubted.Task.WaitAsync(Bound));
        Assert.True(grant.AnchoredAt >= released);
    }

    [Fact]
    public async Task Locked_tables_prevent_neither_the_renewal_nor_the_expiry_of_a_lease()
    {
        var lease = TestLeases.Short;
        var store = NewStore();
        var doubted = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, Stand("node-1", lease, renewNow: () => doubted.SetResult(Clock.GetTimestamp())));
        await using var transaction = await LockAsync("LOCK TABLE election_terms, node_records IN ACCESS EXCLUSIVE MODE");
        long last;
        using var cadence = new PeriodicTimer(lease / 8, Clock);
        do
        {
            last = Clock.GetTimestamp();
            Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant, lease));
        }
        while (Since(grant.AnchoredAt) < lease * 1.5 && await cadence.WaitForNextTickAsync());
        AssertLasted(lease, last, await doubted.Task.WaitAsync(Bound));

        // The next candidate cannot record its term while the tables are locked, and the error explains why.
        var refused = await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(NewStore(), Stand("node-2", lease)));
        Assert.Contains("another session has locked the election's tables", refused.Message, StringComparison.Ordinal);
        await transaction.RollbackAsync();
        await Acquire(NewStore(), Stand("node-2", lease));
    }

    [Fact, FullTier]
    public async Task A_flood_of_notifications_does_not_prolong_the_lease_of_a_frozen_leader()
    {
        var lease = TestLeases.Short;
        await using var frozen = new WorkerProcess(
            $"--node-id frozen --lock-name {Election} --lease-duration {lease.TotalSeconds}s", $"ConnectionStrings__postgres={Server.ConnectionString}");
        await Wait.UntilAsync(() => frozen.BecameLeader, "the worker starts and leads", within: TimeSpan.FromMinutes(1));
        var next = Acquire(NewStore(), Stand("next", lease));
        await UntilWaiting(1);
        Signal.Send(frozen.Id, Signal.Stop);
        var stopped = Clock.GetTimestamp();
        var flood = new string('x', 7900);
        while (!next.IsCompleted && Since(stopped) < Bound)
        {
            await AskAsync<long>("SELECT count(pg_notify('aspire_election', n || $1)) FROM generate_series(1, 200) AS n", flood);
            // At 1.6 MB a statement, the socket buffers stay full without occupying a core.
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        Assert.True(next.IsCompleted, "The frozen leader kept its lease for as long as the notifications lasted.");
        var grant = await next;
        var left = TimeSpan.FromSeconds((double)(grant.AnchoredAt - stopped) / Clock.TimestampFrequency);
        TimingBounds.AssertAtMost(lease + TimeSpan.FromSeconds(5), left, "The failover");
    }

    private static void AssertLasted(TimeSpan lease, long from, long to)
    {
        var lasted = TimeSpan.FromSeconds((double)(to - from) / Clock.TimestampFrequency);
        Assert.True(lasted >= lease - TimeSpan.FromMilliseconds(2), $"The lease ended {(lease - lasted).TotalMilliseconds:0.0} ms early, within the leader's trust window.");
        TimingBounds.AssertAtMost(lease + TimeSpan.FromSeconds(5), lasted, "Ending the idle session");
    }
}
