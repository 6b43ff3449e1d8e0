using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>
/// Faults of a leader whose thread pool is blocked. The leader is <i>busy</i> if its job blocks the pool, and
/// <i>stuck</i> if other code does.
/// </summary>
internal static class ThreadPoolFaults
{
    private const int BlockedLeases = 3;

    /// <summary>The stores on which a busy leader keeps its lease.</summary>
    public static readonly string[] ProtectedStores = ["redis", "postgres", "file"];

    public static IEnumerable<Fault> All =>
    [
        new(
            "leader stuck for three leases",
            Fault.AllStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            StuckAsync) { NeedsStableTerm = true },
        new(
            "leader busy for three leases",
            ProtectedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            BusyAsync) { NeedsStableTerm = true },
        new(
            "busy leader frozen",
            ProtectedStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            BusyAndFrozenAsync) { NeedsStableTerm = true },
        new(
            "busy leader cut off",
            ["redis", "postgres"],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            BusyAndCutOffAsync) { NeedsStableTerm = true },
        new(
            "busy leader's connection reset",
            ["postgres"],
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            BusyAndResetAsync) { NeedsStableTerm = true },
    ];

    private static async Task StuckAsync(FaultInjection injection)
    {
        if (await BlockPoolAsync(injection, "starve") is not { } blockedAt)
            return;

        await ExpectCancellationBeforeSuccessorAsync(injection, blockedAt);
        await WaitUntilUnblockedAsync(injection, blockedAt);
    }

    private static async Task BusyAsync(FaultInjection injection)
    {
        if (await BlockPoolAsync(injection, "busy") is not { } blockedAt)
            return;

        await WaitUntilUnblockedAsync(injection, blockedAt);
        await injection.ExpectSameTermAsync();
    }

    private static async Task BusyAndFrozenAsync(FaultInjection injection)
    {
        if (await BecomeBusyAsync(injection) is not { } blockedAt)
            return;

        var frozenAt = await injection.Cluster.Testbed.FreezeAsync(injection.Leader.Process);
        await injection.ExpectNewTermAsync(frozenAt);
        injection.Leader.Process.Resume();
        await WaitForCancellationAsync(injection);
        await WaitUntilUnblockedAsync(injection, blockedAt);
    }

    private static async Task BusyAndCutOffAsync(FaultInjection injection)
    {
        if (await BecomeBusyAsync(injection) is not { } blockedAt)
            return;

        injection.Leader.Proxy.BlackHole();
        await ExpectCancellationBeforeSuccessorAsync(injection, RunClock.Now);
        await WaitUntilUnblockedAsync(injection, blockedAt);
    }

    /// <summary>With failover on disconnect, the old leader must not wait for its trust window to end.</summary>
    private static async Task BusyAndResetAsync(FaultInjection injection)
    {
        if (await BecomeBusyAsync(injection) is not { } blockedAt)
            return;

        var resetAt = RunClock.Now;
        var overlap = injection.Timed ? RecoveryBounds.BusySessionEndOverlap : injection.TrustWindow;
        if (injection.Cluster.Testbed.FailsOverOnDisconnect)
            injection.Cluster.Recording.AllowOverlap(resetAt, resetAt + injection.LeaseDuration, overlap);
        injection.Leader.Proxy.Cut();
        await injection.ExpectNewTermAsync(resetAt);
        await WaitForCancellationAsync(injection);
        await WaitUntilUnblockedAsync(injection, blockedAt);
    }

    /// <summary>Returns when the pool was blocked, or null if the leader lost its term before that.</summary>
    private static async Task<TimeSpan?> BlockPoolAsync(FaultInjection injection, string endpoint)
    {
        if (!await ProcessFaults.WaitForJobAsync(injection))
            return null;

        var blockedAt = RunClock.Now;
        var duration = injection.LeaseDuration * BlockedLeases;
        // The response may have to wait for the pool.
        _ = injection.Leader.Process.PostAsync($"/{endpoint}?ms={duration.TotalMilliseconds}");
        return blockedAt;
    }

    /// <summary>Blocks the pool, and waits until only backup renewals can have kept the term.</summary>
    private static async Task<TimeSpan?> BecomeBusyAsync(FaultInjection injection)
    {
        if (await BlockPoolAsync(injection, "busy") is not { } blockedAt)
            return null;

        await FaultInjection.WaitUntilAsync(blockedAt + injection.LeaseDuration * 1.2);
        if (OldPeriod(injection).EndedAt is null)
            return blockedAt;

        injection.ReportUnlessStalled(
            blockedAt, RunClock.Now, "the busy leader lost its term", stallThreshold: injection.LeaseDuration / 10);
        await WaitUntilUnblockedAsync(injection, blockedAt);
        return null;
    }

    private static Task WaitUntilUnblockedAsync(FaultInjection injection, TimeSpan blockedAt) =>
        FaultInjection.WaitUntilAsync(blockedAt + injection.LeaseDuration * BlockedLeases);

    /// <summary>
    /// A successor is elected when the lease expires. The old leader's work must be canceled before that, by a thread
    /// that does not depend on the thread pool.
    /// </summary>
    private static async Task ExpectCancellationBeforeSuccessorAsync(FaultInjection injection, TimeSpan since)
    {
        var next = await injection.ExpectNewTermAsync(since);
        var canceledAt = await WaitForCancellationAsync(injection);
        var late = canceledAt - next.Start - SchedulingDelay.Allowance(since, next.Start);
        if (late > TimeSpan.Zero)
            injection.ReportUnlessStalled(
                since,
                next.Start,
                $"the starved leader's work was canceled {late.TotalMilliseconds:0} ms after the next leader started");
    }

    /// <summary>Output is read from pipes, so the old leader's event may arrive after its successor's.</summary>
    private static async Task<TimeSpan> WaitForCancellationAsync(FaultInjection injection)
    {
        var old = OldPeriod(injection);
        await RunClock.UntilAsync(
            () => old.EndedAt is not null,
            TimingBounds.Limit(injection.LeaseDuration * BlockedLeases),
            () => "the starved leader's work to be canceled");
        return old.EndedAt!.Value;
    }

    private static LeadershipPeriod OldPeriod(FaultInjection injection) =>
        injection.Cluster.Recording.Periods.Single(period => period.Term == injection.Term);
}
