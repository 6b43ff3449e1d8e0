using System.Globalization;
using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Faults;

/// <summary>One occurrence of a fault: who led when it began, and what was measured.</summary>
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

    /// <summary>Whether time bounds are asserted, which requires an idle machine. Safety and eventual progress always are.</summary>
    public bool Timed { get; }

    /// <summary>
    /// How long two leaders may overlap after the server has ended the old leader's session: until the old leader notices, which
    /// is at the end of its trust window at the latest.
    /// </summary>
    public TimeSpan SessionEndOverlap => Timed ? Bounds.SessionEnded : Trust;

    public TimeSpan Lease => Cluster.Lease;

    /// <summary>Until when a leader trusts at most after the last request that was answered.</summary>
    public TimeSpan Trust => Lease - Lease / 10;

    public Node Leader { get; }

    public long Term { get; }

    public IHarmedServer Server => Cluster.Ground.Server ?? throw new InvalidOperationException("This store is no server.");

    public IReadOnlyList<Node> Followers => [.. Cluster.Nodes.Where(n => n != Leader)];

    /// <summary>How long after what was counted from somebody led again; null where nobody had to.</summary>
    public TimeSpan? Recovery { get; private set; }

    /// <summary>For how long nobody led, as far as the recorder can tell; null where the term went on.</summary>
    public TimeSpan? Gap { get; private set; }

    /// <summary>When it began.</summary>
    public TimeSpan BeganAt { get; } = RunClock.Now;

    /// <summary>Why it says nothing and has to be struck once more, such as that the machine was busy when something was late; null where it counts.</summary>
    public string? Inconclusive { get; private set; }

    private TimeSpan Bound => _fault.BoundOn(Cluster.Ground.Store, Lease) + (Cluster.Ground.WaitsForExpiry ? Lease : TimeSpan.Zero);

    public static async Task<Strike> BeginAsync(Cluster cluster, Fault fault, Random random, bool again = false, bool timed = true) =>
        new(cluster, fault, await cluster.SettledAsync(), random, again, timed);

    /// <summary>
    /// Injects the fault and restores the cluster. A timed measurement that the machine disturbed is repeated once, and then counts.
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

    /// <summary>Somebody has to lead in another term, within the fault's bound.</summary>
    public Task<Reign> NextTermAsync(TimeSpan since) => LedAgainAsync(since, exceptTerm: Term);

    /// <summary>
    /// Somebody has to lead, in whichever term, within the fault's bound. What is left of the old leader's trust is no
    /// recovery: its term counts when it goes on for a lease.
    /// </summary>
    public Task<Reign> SomebodyAsync(TimeSpan since) => LedAgainAsync(since, oldTerm: Term);

    /// <summary>The term has to go on: its leader still leads in it, for a while longer.</summary>
    public async Task SameTermAsync()
    {
        var since = RunClock.Now;
        var (next, _, late) = await Cluster.LedAgainAsync(_fault.Name, since, Bound);
        // A leader that was not run in time has to give up.
        var lost = $"{_fault.Name}: the term {Term} of {Leader.Label} was lost, {next.Process} leads in {next.Term}";
        Judge(BeganAt, since, next.Term != Term ? lost : Timed ? late : null, spoiltBy: Lease / 10);
    }

    /// <summary>Records a failure, unless a measured stall of the machine explains it. The strike is then <see cref="Inconclusive"/>.</summary>
    public void Judge(TimeSpan from, TimeSpan to, string? late, TimeSpan? spoiltBy = null)
    {
        if (late is null)
            return;
        if (!_again && Lateness.Between(from, to) > (spoiltBy ?? Lateness.Most))
            Inconclusive = late;
        else
            Cluster.Recording.Late(to, late);
    }

    /// <summary>The fault did not come about: it has to be struck once more, and then it counts.</summary>
    public void Miss(string what)
    {
        if (_again)
            Cluster.Recording.Late(RunClock.Now, $"{_fault.Name}: {what}");
        else
            Inconclusive = what;
    }

    /// <summary>Nobody may have led later than trust lasts after an instant from which on no request was answered.</summary>
    public void NobodyLongerThanTrust(TimeSpan since)
    {
        foreach (var reign in Cluster.Recording.Reigns.Where(r => r.LastSure > since + Trust && r.Start < since))
            Cluster.Recording.Found(since, $"{reign.Process} led {(reign.LastSure - since).TotalMilliseconds:0} ms after the last request that could be answered; trust is {Trust.TotalMilliseconds:0} ms");
    }

    public static Task WaitAsync(TimeSpan time) => Task.Delay(time);

    public static Task WaitUntilAsync(TimeSpan instant) => instant - RunClock.Now is { Ticks: > 0 } left ? Task.Delay(left) : Task.CompletedTask;

    /// <summary>Waits, so that the fault meets any phase between two renewals; answers the instant.</summary>
    public async Task<TimeSpan> RandomPhaseAsync()
    {
        await Task.Delay(Lease * Random.NextDouble());
        return RunClock.Now;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"led again after {Recovery?.TotalMilliseconds:0} ms (bound {Bound.TotalMilliseconds:0}), nobody led for {Gap?.TotalMilliseconds:0} ms; {Cluster.Recording.Samples} answers, {Cluster.Recording.Writes} reads of the register so far");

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
