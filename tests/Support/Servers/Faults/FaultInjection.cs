using System.Globalization;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Faults;

/// <summary>One injection of a fault, with the leader at its start and the measured recovery.</summary>
internal sealed class FaultInjection
{
    private readonly Fault _fault;
    private readonly bool _isRetry;
    private bool _isVoid;

    private FaultInjection(Cluster cluster, Fault fault, Node leader, Random random, bool isRetry, bool timed)
    {
        Timed = timed;
        Cluster = cluster;
        _fault = fault;
        _isRetry = isRetry;
        Leader = leader;
        Random = random;
        Term = leader.Process.LastStatus!.Term;
    }

    public Cluster Cluster { get; }

    public Random Random { get; }

    /// <summary>
    /// Whether recovery time limits are asserted, which requires an idle machine. Safety and eventual progress are
    /// always asserted.
    /// </summary>
    public bool Timed { get; }

    /// <summary>
    /// How long two leaders may overlap after the server has ended the old leader's session: until the old leader
    /// notices, which is at the end of its trust window at the latest.
    /// </summary>
    public TimeSpan SessionEndOverlap => Timed ? RecoveryBounds.SessionEndOverlap : TrustWindow;

    public TimeSpan LeaseDuration => Cluster.LeaseDuration;

    /// <summary>How long a leader may continue to lead after its last successful request.</summary>
    public TimeSpan TrustWindow => LeaseDuration - LeaseDuration / 10;

    public Node Leader { get; }

    public long Term { get; }

    public IFaultableServer Server =>
        Cluster.Testbed.Server ?? throw new InvalidOperationException("This store has no server.");

    public IReadOnlyList<Node> Followers => [.. Cluster.Nodes.Where(n => n != Leader)];

    /// <summary>The measured recovery time, or null if the fault required no recovery.</summary>
    public TimeSpan? Recovery { get; private set; }

    /// <summary>The observed time without a leader after the fault, or null if the term continued.</summary>
    public TimeSpan? Gap { get; private set; }

    /// <summary>When the fault injection started.</summary>
    public TimeSpan StartedAt { get; } = RunClock.Now;

    /// <summary>
    /// Whether a stall may void this result. Only the first timed measurement can be void; in any other run, a missed
    /// expectation is a failure.
    /// </summary>
    private bool MayMeasureAgain => Timed && !_isRetry;

    private TimeSpan Bound => _fault.BoundOn(Cluster.Testbed.Store, LeaseDuration);

    public static async Task<FaultInjection> CreateAsync(
        Cluster cluster, Fault fault, Random random, bool isRetry = false, bool timed = true) =>
        new(cluster, fault, await cluster.WaitForLeaderAsync(), random, isRetry, timed);

    /// <summary>
    /// Injects the fault and restores the cluster. If a stall of the machine disturbed a timed measurement, the fault
    /// is injected once more and the second result counts.
    /// </summary>
    public async Task<FaultInjection> RunAndRestoreAsync()
    {
        await _fault.Run(this);
        await Cluster.RestoreAsync();
        if (!_isVoid)
            return this;
        var retry = await CreateAsync(Cluster, _fault, Random, isRetry: true);
        await _fault.Run(retry);
        await Cluster.RestoreAsync();
        return retry;
    }

    /// <summary>Expects a leader in a different term within the fault's maximum recovery time.</summary>
    public Task<LeadershipPeriod> ExpectNewTermAsync(TimeSpan since) => MeasureRecoveryAsync(since, exceptTerm: Term);

    /// <summary>
    /// Expects a leader in any term within the fault's maximum recovery time. The rest of the old leader's trust window
    /// is not a recovery, so its term counts only if it continues for a full lease duration.
    /// </summary>
    public Task<LeadershipPeriod> ExpectAnyLeaderAsync(TimeSpan since) => MeasureRecoveryAsync(since, oldTerm: Term);

    /// <summary>Expects the original leader to still lead in the same term.</summary>
    public async Task ExpectSameTermAsync()
    {
        var since = RunClock.Now;
        var (next, _, late) = await Cluster.MeasureRecoveryAsync(_fault.Name, since, Bound);
        // A leader that the machine did not schedule in time must step down, so a stall voids a timed measurement.
        var lost = $"{_fault.Name}: {Leader.Label} lost term {Term}, and {next.Process} leads in term {next.Term}";
        ReportUnlessStalled(
            StartedAt, since, next.Term != Term ? lost : Timed ? late : null, stallThreshold: LeaseDuration / 10);
    }

    /// <summary>
    /// Records a late recovery as a failure. If a measured stall of the machine explains the delay, a timed
    /// measurement is repeated once instead.
    /// </summary>
    public void ReportUnlessStalled(TimeSpan from, TimeSpan to, string? late, TimeSpan? stallThreshold = null)
    {
        if (late is null)
            return;
        if (MayMeasureAgain && SchedulingDelay.Between(from, to) > (stallThreshold ?? SchedulingDelay.MaxAllowance))
            _isVoid = true;
        else
            Cluster.Recording.AddOverdue(to, late);
    }

    /// <summary>Records as a failure that the fault did not take effect, unless it may be measured again.</summary>
    public void ReportNotTriggered(string reason)
    {
        if (MayMeasureAgain)
            _isVoid = true;
        else
            Cluster.Recording.AddOverdue(RunClock.Now, $"{_fault.Name}: {reason}");
    }

    /// <summary>
    /// Checks that no leader outlasted its trust window, counted from the time after which no request could succeed.
    /// </summary>
    public void CheckStepDownWithinTrustWindow(TimeSpan since)
    {
        foreach (var period in Cluster.Recording.Periods.Where(r =>
            r.LastConfirmedAt > since + TrustWindow && r.Start < since))
            Cluster.Recording.AddViolation(
                since,
                $"{period.Process} led {(period.LastConfirmedAt - since).TotalMilliseconds:0} ms after the last " +
                $"request that could succeed; the trust window is {TrustWindow.TotalMilliseconds:0} ms");
    }

    public static Task WaitAsync(TimeSpan time) => Task.Delay(time);

    public static Task WaitUntilAsync(TimeSpan instant) =>
        instant - RunClock.Now is { Ticks: > 0 } left ? Task.Delay(left) : Task.CompletedTask;

    /// <summary>
    /// Waits a random time so that the fault can occur at any point between two renewals, and returns the current time.
    /// </summary>
    public async Task<TimeSpan> WaitRandomPhaseAsync()
    {
        await Task.Delay(LeaseDuration * Random.NextDouble());
        return RunClock.Now;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"recovered after {Recovery?.TotalMilliseconds:0} ms (bound {Bound.TotalMilliseconds:0}), no leader for " +
        $"{Gap?.TotalMilliseconds:0} ms; {Cluster.Recording.Samples} status samples, " +
        $"{Cluster.Recording.Writes} reads of the register so far");

    private async Task<LeadershipPeriod> MeasureRecoveryAsync(TimeSpan since, long exceptTerm = 0, long oldTerm = 0)
    {
        var (next, after, late) = await Cluster.MeasureRecoveryAsync(_fault.Name, since, Bound, exceptTerm, oldTerm);
        if (Timed)
            ReportUnlessStalled(since, next.Start, late);
        Recovery = after;
        if (next.Term == Term)
            return next;
        var last = Cluster.Recording.Periods.Where(r => r.Term < next.Term && r.LastConfirmedAt > TimeSpan.MinValue)
            .MaxBy(r => r.Term);
        Gap = last is null || next.Start < last.LastConfirmedAt ? TimeSpan.Zero : next.Start - last.LastConfirmedAt;
        return next;
    }
}
