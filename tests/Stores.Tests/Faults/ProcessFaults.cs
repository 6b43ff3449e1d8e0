using AspireElection.Faults.Harness;

namespace AspireElection.Faults;

/// <summary>Faults of a node's process.</summary>
internal static class ProcessFaults
{
    private static readonly TimeSpan Drain = TimeSpan.FromSeconds(3);

    public static IEnumerable<Fault> All =>
    [
        new("leader killed", Fault.Everywhere, (store, lease) => store == "postgres" ? Bounds.AtOnce : Bounds.OneLease(lease), KilledAsync) { EndsLeader = true, Weight = 8 },
        new("leader terminated, its job drains 3 s", Fault.Everywhere, (_, _) => Bounds.AtOnce, DrainedAsync) { EndsLeader = true },
        new("leader terminated", Fault.Everywhere, (_, _) => Bounds.AtOnce, TerminatedAsync) { EndsLeader = true, Weight = 6 },
        new("leader resigns", Fault.Everywhere, (_, _) => Bounds.AtOnce, ResignedAsync) { Weight = 12 },
        new("leader frozen for three leases", Fault.Everywhere, (_, lease) => Bounds.OneLease(lease), FrozenAsync),
        new("leader's thread pool starved for three leases", Fault.Everywhere, (_, lease) => Bounds.OneLease(lease), StarvedAsync),
    ];

    private static async Task KilledAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        await strike.NextTermAsync(strike.Leader.Process.Kill());
    }

    private static async Task TerminatedAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        strike.Leader.Process.Terminate();
        await SucceededAsync(strike);
    }

    private static async Task ResignedAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        // On a busy machine the leader may have lost its term in the meantime, which leaves nothing to hand over.
        if (await strike.Leader.Process.PostAsync($"/election/{Ground.Election}/resign") == 202)
            await SucceededAsync(strike);
        else
            strike.Miss($"{strike.Leader.Label} lost its term before it could resign");
    }

    private static async Task DrainedAsync(Strike strike)
    {
        await strike.Leader.Process.PostAsync($"/drain?ms={Drain.TotalMilliseconds}");
        if (!await WorksAsync(strike))
            return;
        var told = strike.Leader.Process.Terminate();
        await SucceededAsync(strike);
        var old = strike.Cluster.Recording.Reigns.Single(r => r.Term == strike.Term);
        // The lease must have been renewed during the drain, which is longer than the lease duration.
        if (old.LastSure < told + Drain - TimeSpan.FromMilliseconds(200))
            strike.Judge(told, told + Drain, $"the leader led for {(old.LastSure - told).TotalMilliseconds:0} ms of a drain of {Drain.TotalMilliseconds:0} ms: {strike.Cluster.SaidSince(strike.BeganAt)}");
    }

    private static async Task FrozenAsync(Strike strike)
    {
        await strike.RandomPhaseAsync();
        var at = strike.Leader.Process.Freeze();
        await strike.NextTermAsync(at);
        await Strike.WaitUntilAsync(at + strike.Lease * 3);
        strike.Leader.Process.Continue();
    }

    /// <summary>
    /// A successor is elected when the lease expires. The old leader's work must be canceled before that, by a thread
    /// that does not depend on the thread pool.
    /// </summary>
    private static async Task StarvedAsync(Strike strike)
    {
        if (!await WorksAsync(strike))
            return;
        var at = RunClock.Now;
        await strike.Leader.Process.PostAsync($"/starve?ms={(strike.Lease * 3).TotalMilliseconds}");
        var next = await strike.NextTermAsync(at);
        var old = strike.Cluster.Recording.Reigns.Single(r => r.Term == strike.Term);
        // Event lines are read from pipes, so the old leader's line may arrive after its successor's.
        await RunClock.UntilAsync(() => old.Ended is not null, TimingBounds.Limit(strike.Lease * 3), () => "the starved leader's work to be canceled");
        var late = old.Ended!.Value - next.Start - Lateness.Excused(at, next.Start);
        if (late > TimeSpan.Zero)
            strike.Judge(at, next.Start, $"the starved leader's work was canceled {late.TotalMilliseconds:0} ms after the next leader started");
        await Strike.WaitUntilAsync(at + strike.Lease * 3);
    }

    /// <summary>
    /// Waits until the leader's job is running. A new leader first reads the job states and runs its run-once jobs, and
    /// until then there is nothing to drain or cancel.
    /// </summary>
    private static async Task<bool> WorksAsync(Strike strike)
    {
        var works = await strike.Cluster.JobRunsAsync(strike.Leader, strike.Term);
        if (!works)
            strike.Judge(strike.BeganAt, RunClock.Now, $"{strike.Leader.Label} lost its term {strike.Term} before the fault was injected");
        return works;
    }

    /// <summary>
    /// Measures the handover from the end of the old leadership, because the drain time depends on the work.
    /// </summary>
    private static async Task SucceededAsync(Strike strike)
    {
        var old = strike.Cluster.Recording.Reigns.Single(r => r.Term == strike.Term);
        await RunClock.UntilAsync(() => old.Ended is not null, TimingBounds.Limit(Drain * 3), () => $"{strike.Leader.Label} to resign");
        await strike.NextTermAsync(old.Ended!.Value);
    }
}
