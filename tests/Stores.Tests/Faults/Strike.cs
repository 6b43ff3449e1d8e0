using System.Globalization;
using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Faults;

/// <summary>One injection of a fault, with the leader at its start and the measured recovery.</summary>
internal sealed class Strike
{
    private readonly Fault _fault;
    private readonly bool _again;

    private Strike(Cluster cluster, Fault fault, Node leader, Random random, bool again, bool timed)
    {
        Timed = timed;
        Cluster = cluster;
        _fault = fault;
        _again = again;
        Leader = leader;
        Random = random;
        Term = leader.Process.Last!.Term;
    }

    public Cluster Cluster { get; }

    public Random Random { get; }

    /// <summary>
    /// Whether time bounds are asserted, which requires an idle machine. Safety and eventual progress always are.
    /// </summary>
    public bool Timed { get; }

    /// <summary>
    /// How long two leaders may overlap after the server has ended the old leader's session: until the old leader
    /// notices, which is at the end of its trust window at the latest.
    /// </summary>
    public TimeSpan SessionEndOverlap => Timed ? Bounds.SessionEnded : Trust;

    public TimeSpan Lease => Cluster.Lease;

    /// <summary>How long a leader may continue to lead after its last successful request.</summary>
    public TimeSpan Trust => Lease - Lease / 10;

    public Node Leader { get; }

    public long Term { get; }

    public IHarmedServer Server => Cluster.Ground.Server ?? throw new InvalidOperationException("This store has no server.");

    public IReadOnlyList<Node> Followers => [.. Cluster.Nodes.Where(n => n != Leader)];

    /// <summary>The measured recovery time, or null if the fault required no recovery.</summary>
    public TimeSpan? Recovery { get; private set; }

    /// <summary>The time without a leader, as far as the recording shows, or null if the term continued.</summary>
    public TimeSpan? Gap { get; private set; }

    /// <summary>When the injection started.</summary>
    public TimeSpan BeganAt { get; } = RunClock.Now;

    /// <summary>
    /// Why the result is inconclusive and the fault must be injected again, such as a stall of the machine. Null if the
    /// result counts.
    /// </summary>
    public string? Inconclusive { get; private set; }

    private TimeSpan Bound => _fault.BoundOn(Cluster.Ground.Store, Lease) + (Cluster.Ground.WaitsForExpiry ? Lease : TimeSpan.Zero);

    public static async Task<Strike> BeginAsync(Cluster cluster, Fault fault, Random random, bool again = false, bool timed = true) =>
        new(cluster, fault, await cluster.SettledAsync(), random, again, timed);

    /// <summary>
    /// Injects the fault and restores the cluster. A timed measurement that the machine disturbed is repeated once, and
    /// then counts.
    /// </summary>
    public async Task<Strike> RunToRestAsync()
    {
        await _fault.Run(this);
        await Cluster.RestoreAsync();
        if (Inconclusive is null || !Timed)
            return this;
        var again = await BeginAsync(Cluster, _fault, Random, again: true);
        await _fault.Run(again);
        await Cluster.RestoreAsync();
        return again;
    }

    /// <summary>Expects a leader in a different term within the fault's bound.</summary>
    public Task<Reign> NextTermAsync(TimeSpan since) => LedAgainAsync(since, exceptTerm: Term);

    /// <summary>
    /// Expects a leader in any term within the fault's bound. The rest of the old leader's trust window is not a
    /// recovery, so its term counts only if it continues for a full lease duration.
    /// </summary>
    public Task<Reign> SomebodyAsync(TimeSpan since) => LedAgainAsync(since, oldTerm: Term);

    /// <summary>Expects the original leader to still lead in the same term.</summary>
    public async Task SameTermAsync()
    {
        var since = RunClock.Now;
        var (next, _, late) = await Cluster.LedAgainAsync(_fault.Name, since, Bound);
        // A leader that the machine did not schedule in time must step down, so a stall makes the result inconclusive.
        var lost = $"{_fault.Name}: {Leader.Label} lost term {Term}, and {next.Process} leads in term {next.Term}";
        Judge(BeganAt, since, next.Term != Term ? lost : Timed ? late : null, spoiltBy: Lease / 10);
    }

    /// <summary>
    /// Records a failure, unless a measured stall of the machine explains it. The result is then
    /// <see cref="Inconclusive"/>.
    /// </summary>
    public void Judge(TimeSpan from, TimeSpan to, string? late, TimeSpan? spoiltBy = null)
    {
        if (late is null)
            return;
        if (!_again && Lateness.Between(from, to) > (spoiltBy ?? Lateness.Most))
            Inconclusive = late;
        else
            Cluster.Recording.Late(to, late);
    }

    /// <summary>
    /// Reports that the fault did not take effect. The first time is inconclusive; on the retry it is a failure.
    /// </summary>
    public void Miss(string what)
    {
        if (_again)
            Cluster.Recording.Late(RunClock.Now, $"{_fault.Name}: {what}");
        else
            Inconclusive = what;
    }

    /// <summary>
    /// Checks that no leader outlasted its trust window, counted from the time after which no request could succeed.
    /// </summary>
    public void NobodyLongerThanTrust(TimeSpan since)
    {
        foreach (var reign in Cluster.Recording.Reigns.Where(r => r.LastSure > since + Trust && r.Start < since))
            Cluster.Recording.Found(since, $"{reign.Process} led {(reign.LastSure - since).TotalMilliseconds:0} ms after the last request that could succeed; the trust window is {Trust.TotalMilliseconds:0} ms");
    }

    public static Task WaitAsync(TimeSpan time) => Task.Delay(time);

    public static Task WaitUntilAsync(TimeSpan instant) => instant - RunClock.Now is { Ticks: > 0 } left ? Task.Delay(left) : Task.CompletedTask;

    /// <summary>
    /// Waits a random time so that the fault can occur at any point between two renewals, and returns the current time.
    /// </summary>
    public async Task<TimeSpan> RandomPhaseAsync()
    {
        await Task.Delay(Lease * Random.NextDouble());
        return RunClock.Now;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"recovered after {Recovery?.TotalMilliseconds:0} ms (bound {Bound.TotalMilliseconds:0}), no leader for {Gap?.TotalMilliseconds:0} ms; {Cluster.Recording.Samples} status samples, {Cluster.Recording.Writes} reads of the register so far");

    private async Task<Reign> LedAgainAsync(TimeSpan since, long exceptTerm = 0, long oldTerm = 0)
    {
        var (next, after, late) = await Cluster.LedAgainAsync(_fault.Name, since, Bound, exceptTerm, oldTerm);
        if (Timed)
            Judge(since, next.Start, late);
        Recovery = after;
        if (next.Term == Term)
            return next;
        var last = Cluster.Recording.Reigns.Where(r => r.Term < next.Term && r.LastSure > TimeSpan.MinValue).MaxBy(r => r.Term);
        Gap = last is null || next.Start < last.LastSure ? TimeSpan.Zero : next.Start - last.LastSure;
        return next;
    }
}
