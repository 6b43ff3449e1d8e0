using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults that apply to any kind of store server.</summary>
internal static class ServerFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("server restarted", Fault.ServerStores, (_, lease) => RecoveryBounds.ServerRecovery(lease), RestartedAsync),
        new(
            "server killed and started again",
            [.. Fault.ServerStores.Except(["azurite"])], // Azurite loses data when it is killed: see RecordFaults.
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            KilledAsync),
        new(
            "server down for two lease durations",
            Fault.ServerStores,
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            UnavailableAsync),
        new(
            "server frozen for less than the trust window",
            Fault.ServerStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            FrozenBrieflyAsync) { NeedsStableTerm = true },
        new(
            "server frozen for three leases",
            Fault.ServerStores,
            (_, lease) => RecoveryBounds.ServerRecovery(lease),
            FrozenAsync),
    ];

    private static async Task RestartedAsync(FaultInjection injection)
    {
        await injection.Server.RestartAsync(keepData: true);
        await injection.ExpectAnyLeaderAsync(RunClock.Now);
    }

    private static async Task KilledAsync(FaultInjection injection)
    {
        injection.Server.Kill();
        await injection.Server.RestartAsync(keepData: true);
        await injection.ExpectAnyLeaderAsync(RunClock.Now);
    }

    private static async Task UnavailableAsync(FaultInjection injection)
    {
        await injection.Server.StopAsync();
        // Measure from when the server has stopped, because it may have responded to a request while it was stopping.
        var stopped = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 2);
        injection.CheckStepDownWithinTrustWindow(stopped);
        await injection.Server.StartAsync();
        await injection.ExpectNewTermAsync(RunClock.Now);
    }

    /// <summary>
    /// Freezes the server so briefly that the leader must keep its term: for less than the trust window minus the
    /// renewal interval, with some slack for signal delivery, and with more on a machine that may stall.
    /// </summary>
    private static async Task FrozenBrieflyAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        injection.Server.Freeze();
        var slack = injection.LeaseDuration / (injection.Timed ? 10 : 3);
        await FaultInjection.WaitAsync(injection.TrustWindow - injection.LeaseDuration / 3 - slack);
        injection.Server.Continue();
        await injection.ExpectSameTermAsync();
        await FaultInjection.WaitAsync(injection.LeaseDuration);
        await injection.ExpectSameTermAsync();
    }

    private static async Task FrozenAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        injection.Server.Freeze();
        var at = RunClock.Now;
        await FaultInjection.WaitAsync(injection.LeaseDuration * 3);
        injection.CheckStepDownWithinTrustWindow(at);
        var continued = RunClock.Now;
        injection.Server.Continue();
        await injection.ExpectNewTermAsync(continued);
    }
}
