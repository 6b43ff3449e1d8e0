using AspireElection.Tests.Faults.Harness;

namespace AspireElection.Tests.Faults;

/// <summary>Faults of a node's process.</summary>
internal static class ProcessFaults
{
    public static IEnumerable<Fault> All =>
    [
        new(
            "leader killed",
            Fault.AllStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            KilledAsync) { KillsLeader = true, Weight = 8 },
        new(
            "leader terminated, its job drains for longer than the lease",
            Fault.AllStores,
            (_, _) => RecoveryBounds.Immediate,
            DrainedAsync) { KillsLeader = true, NeedsStableTerm = true },
        new(
            "leader terminated",
            Fault.AllStores,
            (_, _) => RecoveryBounds.Immediate,
            TerminatedAsync) { KillsLeader = true, Weight = 6 },
        new(
            "leader resigns",
            Fault.AllStores,
            (_, _) => RecoveryBounds.Immediate,
            ResignedAsync) { NeedsStableTerm = true, Weight = 12 },
        new(
            "leader frozen for three leases",
            Fault.AllStores,
            (_, lease) => RecoveryBounds.LeaseExpiry(lease),
            FrozenAsync),
    ];

    /// <summary>Returns how long a job drains, so that the leader must renew its lease meanwhile.</summary>
    public static TimeSpan DrainTime(TimeSpan leaseDuration) => leaseDuration + TimeSpan.FromSeconds(2);

    private static async Task KilledAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        await injection.ExpectNewTermAsync(injection.Leader.Process.Kill());
    }

    private static async Task TerminatedAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        injection.Leader.Process.Terminate();
        await WaitForSuccessorAsync(injection);
    }

    private static async Task ResignedAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        if (await injection.Leader.Process.PostAsync($"/election/{Testbed.Election}/resign") == 202)
            await WaitForSuccessorAsync(injection);
        else
            injection.ReportNotTriggered($"{injection.Leader.Label} lost its term before it could resign");
    }

    private static async Task DrainedAsync(FaultInjection injection)
    {
        var drain = DrainTime(injection.LeaseDuration);
        await injection.Leader.Process.PostAsync($"/drain?ms={drain.TotalMilliseconds}");
        if (!await WaitForJobAsync(injection))
            return;
        var terminatedAt = injection.Leader.Process.Terminate();
        await WaitForSuccessorAsync(injection);
        var old = injection.Cluster.Recording.Periods.Single(r => r.Term == injection.Term);
        // The lease must have been renewed during the drain, which is longer than the lease duration.
        if (old.LastConfirmedAt < terminatedAt + drain - TimeSpan.FromMilliseconds(200))
            injection.ReportUnlessStalled(
                terminatedAt,
                terminatedAt + drain,
                $"the leader led for {(old.LastConfirmedAt - terminatedAt).TotalMilliseconds:0} ms of a drain of " +
                $"{drain.TotalMilliseconds:0} ms: {injection.Cluster.EventsSince(injection.StartedAt)}");
    }

    private static async Task FrozenAsync(FaultInjection injection)
    {
        await injection.WaitRandomPhaseAsync();
        var at = await injection.Cluster.Testbed.FreezeAsync(injection.Leader.Process);
        await injection.ExpectNewTermAsync(at);
        await FaultInjection.WaitUntilAsync(at + injection.LeaseDuration * 3);
        injection.Leader.Process.Resume();
    }

    /// <summary>
    /// Waits until the leader's job is running. A new leader first reads the job states and runs its run-once jobs, and
    /// until then there is nothing to drain or cancel.
    /// </summary>
    public static async Task<bool> WaitForJobAsync(FaultInjection injection)
    {
        var isRunning = await injection.Cluster.WaitForJobAsync(injection.Leader, injection.Term);
        if (!isRunning)
            injection.ReportUnlessStalled(
                injection.StartedAt,
                RunClock.Now,
                $"{injection.Leader.Label} lost its term {injection.Term} before the fault was injected");
        return isRunning;
    }

    /// <summary>
    /// Waits for a successor and measures the handover from the end of the old leadership, because the drain time
    /// depends on the leader's job.
    /// </summary>
    private static async Task WaitForSuccessorAsync(FaultInjection injection)
    {
        var old = injection.Cluster.Recording.Periods.Single(r => r.Term == injection.Term);
        var limit = TimingBounds.Limit(DrainTime(injection.LeaseDuration) * 3);
        await RunClock.UntilAsync(() => old.EndedAt is not null, limit, () => $"{injection.Leader.Label} to resign");
        await injection.ExpectNewTermAsync(old.EndedAt!.Value);
    }
}
