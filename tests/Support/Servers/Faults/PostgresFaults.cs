using AspireElection.Stores.Postgres;
using AspireElection.Tests.Faults.Harness;
using Npgsql;

namespace AspireElection.Tests.Faults;

/// <summary>Faults specific to PostgreSQL.</summary>
internal static class PostgresFaults
{
    private static readonly string LeaseLockFilter =
        "locktype = 'advisory' AND (classid::bigint << 32 | objid::bigint) = " +
        $"{AdvisoryLockKeys.For(Testbed.Election, "public")}";

    public const string Terminated = "leader's session ended by an administrator";
    public const string CutOffAndTerminated = "leader cut off, and its session ended by an administrator";

    public static IEnumerable<Fault> All =>
    [
        new(Terminated, ["postgres"], (_, _) => RecoveryBounds.Immediate, TerminatedAsync) { Weight = 3 },
        new(
            CutOffAndTerminated,
            ["postgres"],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            CutOffAndTerminatedAsync),
        new(
            "renewals blocked by another session's table lock",
            ["postgres"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            TableLockAsync),
        new("server read-only", ["postgres"], (_, lease) => RecoveryBounds.ServerRecovery(lease), ReadOnlyAsync),
        new(
            "connection limit reached",
            ["postgres"],
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            ConnectionLimitAsync),
        new(
            "waiters frozen ahead of a live one",
            ["postgres"],
            (_, lease) => lease + RecoveryBounds.DeadWaiters,
            WaitersFrozenAsync) { KillsLeader = true },
        new(
            "waiters dead ahead of a live one",
            ["postgres"],
            (_, lease) => lease + RecoveryBounds.DeadWaiters,
            WaitersDeadAsync) { KillsLeader = true },
        new(
            "heartbeats blocked by another session's row lock",
            ["postgres"],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            RowLockAsync) { NeedsStableTerm = true },
    ];

    private static async Task TerminatedAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        AllowOverlapOnDisconnect(injection, at, injection.SessionEndOverlap);
        await TestbedOf(injection).QueryAsync<long>(
            $"SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE granted AND {LeaseLockFilter}");
        var notifiedBy = (await injection.ExpectNewTermAsync(at)).Start + RecoveryBounds.SessionEndOverlap;
        // As with every other time limit, measured scheduling delay does not count toward the old leader's overlap with
        // its successor.
        await FaultInjection.WaitUntilAsync(notifiedBy);
        AllowOverlapOnDisconnect(
            injection, at, injection.SessionEndOverlap + SchedulingDelay.Allowance(at, notifiedBy));
    }

    private static async Task CutOffAndTerminatedAsync(FaultInjection injection)
    {
        var at = await injection.WaitRandomPhaseAsync();
        AllowOverlapOnDisconnect(injection, at, injection.TrustWindow);
        injection.Leader.Proxy.BlackHole();
        await TestbedOf(injection).QueryAsync<long>(
            $"SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE granted AND {LeaseLockFilter}");
        await injection.ExpectNewTermAsync(at);
        await FaultInjection.WaitUntilAsync(at + injection.LeaseDuration);
        injection.Leader.Proxy.Heal();
    }

    private static async Task TableLockAsync(FaultInjection injection)
    {
        await using var connection = await TestbedOf(injection).Admin.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var tableLock = new NpgsqlCommand("LOCK TABLE election_ledger", connection, transaction);
        await tableLock.ExecuteNonQueryAsync();
        await ExpectStepDownAndRecoveryAsync(injection, () => transaction.RollbackAsync());
    }

    private static async Task ReadOnlyAsync(FaultInjection injection)
    {
        await SetReadOnlyAsync("on");
        await ExpectStepDownAndRecoveryAsync(injection, () => SetReadOnlyAsync("off"));

        async Task SetReadOnlyAsync(string value)
        {
            var testbed = TestbedOf(injection);
            await testbed.QueryAsync<object>($"ALTER SYSTEM SET default_transaction_read_only = {value}");
            await testbed.QueryAsync<bool>("SELECT pg_reload_conf()");
            await Wait.UntilAsync(
                async () => await testbed.QueryAsync<string>("SHOW default_transaction_read_only") == value,
                "the server has applied the setting");
        }
    }

    /// <summary>A leader that cannot renew its lease must not outlast its trust window.</summary>
    private static async Task ExpectStepDownAndRecoveryAsync(FaultInjection injection, Func<Task> acceptWrites)
    {
        var refused = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 2);
        injection.CheckStepDownWithinTrustWindow(refused);
        var lifted = RunClock.Now;
        await acceptWrites();
        await injection.ExpectNewTermAsync(lifted);
    }

    private static void AllowOverlapOnDisconnect(FaultInjection injection, TimeSpan at, TimeSpan maxOverlap)
    {
        if (injection.Cluster.Testbed.FailsOverOnDisconnect)
            injection.Cluster.Recording.AllowOverlap(at, at + injection.LeaseDuration, maxOverlap);
    }

    private static async Task ConnectionLimitAsync(FaultInjection injection)
    {
        var at = RunClock.Now;
        AllowOverlapOnDisconnect(injection, at, injection.SessionEndOverlap);
        await TestbedOf(injection)
            .QueryAsync<object>($"ALTER ROLE {PostgresTestbed.Role} CONNECTION LIMIT 0; SELECT 1");
        await TestbedOf(injection).QueryAsync<long>(
            $"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = '{PostgresTestbed.Role}'");
        await ExpectStepDownAndRecoveryAsync(injection, () => TestbedOf(injection)
            .QueryAsync<object>($"ALTER ROLE {PostgresTestbed.Role} CONNECTION LIMIT -1; SELECT 1"));
    }

    private static async Task WaitersFrozenAsync(FaultInjection injection)
    {
        foreach (var ahead in await AllButLastAsync(injection))
            ahead.Process.Freeze();
        await injection.ExpectNewTermAsync(injection.Leader.Process.Kill());
    }

    /// <summary>Kills the waiters without the server noticing, by black-holing their connections first.</summary>
    private static async Task WaitersDeadAsync(FaultInjection injection)
    {
        foreach (var ahead in await AllButLastAsync(injection))
        {
            ahead.Proxy.BlackHole();
            ahead.Process.Kill();
        }

        await injection.ExpectNewTermAsync(injection.Leader.Process.Kill());
    }

    private static async Task RowLockAsync(FaultInjection injection)
    {
        await using var connection = await TestbedOf(injection).Admin.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var rows = new NpgsqlCommand("SELECT * FROM node_records FOR UPDATE", connection, transaction);
        await rows.ExecuteNonQueryAsync();
        await FaultInjection.WaitAsync(injection.LeaseDuration * 4);
        await injection.ExpectSameTermAsync();
        await transaction.RollbackAsync();
        await injection.ExpectSameTermAsync();
    }

    /// <summary>Returns the waiting candidates, except for the lowest-ranked one.</summary>
    private static async Task<IReadOnlyList<Node>> AllButLastAsync(FaultInjection injection)
    {
        await Wait.UntilAsync(
            async () =>
                await TestbedOf(injection)
                    .QueryAsync<long>("SELECT count(*) FROM election_waiters") >= injection.Followers.Count,
            "all followers are waiting",
            injection.Cluster.Describe,
            injection.LeaseDuration * 10);

        return [.. injection.Followers.OrderBy(f => f.NodeId, StringComparer.Ordinal).SkipLast(1)];
    }

    private static PostgresTestbed TestbedOf(FaultInjection injection) => (PostgresTestbed)injection.Cluster.Testbed;
}
