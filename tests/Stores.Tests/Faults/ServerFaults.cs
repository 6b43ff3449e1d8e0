using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>Faults that apply to any kind of store server.</summary>
internal static class ServerFaults
{
    public static IEnumerable<Fault> All =>
    [
        new("server restarted", Fault.Servers, (_, lease) => Bounds.ServerBack(lease), RestartedAsync),
        new("server killed and started again", Fault.Servers, (_, lease) => Bounds.ServerBack(lease), KilledAsync),
        new("server away for two leases", Fault.Servers, (_, lease) => Bounds.ServerBack(lease), AwayAsync),
        new("server frozen for less than the trust window", ["postgres", "redis", "etcd", "kubernetes"], (_, lease) => Bounds.OneLease(lease), FrozenShortlyAsync),
        new("server frozen for three leases", Fault.Servers, (_, lease) => Bounds.ServerBack(lease), FrozenAsync),
    ];

    private static async Task RestartedAsync(Strike strike)
    {
        await strike.Server.RestartAsync(keepData: true);
        await strike.SomebodyAsync(RunClock.Now);
    }

    private static async Task KilledAsync(Strike strike)
    {
        strike.Server.Kill();
        await strike.Server.RestartAsync(keepData: true);
        await strike.SomebodyAsync(RunClock.Now);
    }

    private static async Task AwayAsync(Strike strike)
    {
        await strike.Server.StopAsync();
        // Measure from here, because the server may have responded to a request while it was stopping.
        var stopped = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 2);
        strike.NobodyLongerThanTrust(stopped);
        await strike.Server.StartAsync();
        await strike.NextTermAsync(RunClock.Now);
    }

    /// <summary>
    /// Freezes the server for less than lease duration − margin − renew period, with some slack for signal delivery.
    /// </summary>
    private static async Task FrozenShortlyAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        strike.Server.Freeze();
        await Strike.WaitAsync(strike.Trust - strike.Lease / 3 - strike.Lease / 10);
        strike.Server.Continue();
        await strike.SameTermAsync();
        await Strike.WaitAsync(strike.Lease);
        await strike.SameTermAsync();
    }

    private static async Task FrozenAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        strike.Server.Freeze();
        var at = RunClock.Now;
        await Strike.WaitAsync(strike.Lease * 3);
        strike.NobodyLongerThanTrust(at);
        var continued = RunClock.Now;
        strike.Server.Continue();
        await strike.NextTermAsync(continued);
    }
}
