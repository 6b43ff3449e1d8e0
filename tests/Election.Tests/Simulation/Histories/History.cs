namespace AspireElection.Tests.Simulation.Histories;

/// <summary>
/// One run of a plan: real candidates, jobs and store clients against a simulated server, in simulated time and on one
/// thread. Time advances only when nothing is ready to run. The checkers run after each step.
/// </summary>
internal sealed class History
{
    public const string Election = "sim";

    private const int MostSides = 3;

    private const int MostStepsInOneInstant = 20_000;
    private const int MostSteps = 3_000_000;

    private static readonly string[] s_elections = [Election, .. Enumerable.Range(1, MostSides).Select(i => $"side-{i}")];

    private readonly Plan _plan;
    private readonly Dice _order;
    private readonly Checker[] _checkers;
    private bool _over;
    private int _disturbances;
    private long _calmSince;
    private int _storeDisturbances;
    private long _storeCalmSince;

    public History(Plan plan)
    {
        _plan = plan;
        Log = new HistoryLog(Time);
        Thread = Environment.CurrentManagedThreadId;
        var dice = new Dice(plan.Seed);
        _order = dice.For(1);
        Server = plan.Kind switch
        {
            StoreKind.Lease => new SimulatedRedis(this, plan.ServerRate),
            StoreKind.Session => new SessionServer(this, plan.ServerRate),
            StoreKind.Folder => new FolderServer(this, plan.ServerRate),
            StoreKind.Queue => new SimulatedEtcd(this, plan.ServerRate),
            _ => throw new ArgumentOutOfRangeException(nameof(plan), plan.Kind, null),
        };
        Register = new FencedRegister(this);
        Nodes = [.. plan.Nodes.Select((node, index) => new Node(this, plan, node, index, dice.For((ulong)index + 10)))];
        _checkers = Checker.All(this);
        if (plan.Sides == 0)
            return;
        _checkers = [.. _checkers, Sides = new SideElections(this)];
    }

    public TrueTime Time { get; } = new();

    /// <summary>The subset of <see cref="Breaks"/> in which the store lost its data.</summary>
    public List<(long At, bool Told)> DataLosses { get; } = [];

    public int Thread { get; }

    public Plan Plan => _plan;

    public WorldMistake Mistake => _plan.Mistake;

    public HistoryLog Log { get; }

    public Server Server { get; }

    public FencedRegister Register { get; }

    /// <summary>
    /// The main election, to which all invariants apply, followed by the side elections that share its sessions.
    /// </summary>
    public IEnumerable<string> Elections => s_elections.Take(1 + _plan.Sides);

    public SideElections? Sides { get; }

    public IReadOnlyList<Node> Nodes { get; }

    /// <summary>All leaderships so far, in the order in which they started.</summary>
    public List<Reign> Reigns { get; } = [];

    /// <summary>The time at which the store granted each token.</summary>
    public Dictionary<long, long> GrantedAt { get; } = [];

    /// <summary>For each granted token, the terms that its candidate knew to be live.</summary>
    public Dictionary<long, IReadOnlyList<long>> KnewOf { get; } = [];

    /// <summary>
    /// When the store lost acknowledged state (data or locks), and whether connected clients could notice it.
    /// </summary>
    public List<(long At, bool Told)> Breaks { get; } = [];

    /// <summary>
    /// The term that each follower saw when the store lost its data, and when it expected that term to expire, in true
    /// time.
    /// </summary>
    public List<(Host Host, long At, long Term, long Until)> Told { get; } = [];

    /// <summary>Whether a node's request for etcd's time has failed.</summary>
    public bool LostTheTime { get; set; }

    /// <summary>The faults that are currently active.</summary>
    public List<Fault> ActingFaults { get; } = [];

    /// <summary>The time since which the store's server has been free of faults, or null while one is active.</summary>
    public long? StoreCalmSince => _storeDisturbances > 0 ? null : _storeCalmSince;

    /// <summary>
    /// The time since which no fault has been active, or null while one is. Operator actions do not count.
    /// </summary>
    public long? CalmSince => _disturbances > 0 ? null : _calmSince;

    public int Steps { get; private set; }

    public Failure? Failure { get; private set; }

    public Failure? Run()
    {
        var before = SynchronizationContext.Current;
        try
        {
            Schedule();
            Turn();
            foreach (var checker in _checkers)
            {
                if (Failure is null)
                    checker.Finish();
            }
        }
        finally
        {
            foreach (var node in Nodes)
                node.Forget();
            SynchronizationContext.SetSynchronizationContext(before);
        }

        return Failure;
    }

    /// <summary>Ends the history with an invariant violation. Only the first one is kept.</summary>
    public void Fail(string checker, string message)
    {
        if (Failure is not null)
            return;
        Log.Note($"{checker}: {message}");
        Failure = new Failure(checker, message, _plan, Log.Lines(), Log.Hash);
        _over = true;
    }

    /// <summary>Ends the history after the current step.</summary>
    public void End() => _over = true;

    public void Escaped(string where) => Fail("OneThread", $"code ran outside the simulation thread: {where}");

    /// <summary>Records that the store lost acknowledged state, which permits two leaders for a limited time.</summary>
    /// <param name="how">A description of the cause.</param>
    /// <param name="told">Whether connected clients notice the loss.</param>
    /// <param name="losesTerm">
    /// Whether the store lost the last term. A candidate that knows that term is live must still not acquire the lease.
    /// </param>
    public void StoreBrokeItsWord(string how, bool told = true, bool losesTerm = false)
    {
        Log.Note($"the store lost acknowledged state: {how}");
        Breaks.Add((Time.Now, told));
        if (!losesTerm)
            return;
        DataLosses.Add((Time.Now, told));
        foreach (var node in Nodes)
        {
            if (node is { Candidate: { } candidate, Host: { } host } && candidate.Snapshot() is { IsLeader: false, Leader: { } leader } seen)
                Told.Add((host, Time.Now, leader.Term, Time.Now + host.Clock.InTrueTime(seen.LeaseRemaining.Ticks)));
        }
    }

    /// <summary>Reports that the store granted the lease.</summary>
    /// <param name="who">The ID of the candidate.</param>
    /// <param name="token">The token of the new term.</param>
    /// <param name="known">The terms that the candidate considered live when it sent its request.</param>
    public void Granted(string who, long token, IReadOnlyList<long> known)
    {
        Log.Note($"granted {token} to {who}");
        GrantedAt[token] = Time.Now;
        KnewOf[token] = known;
        foreach (var checker in _checkers)
            checker.Granted(who, token);
    }

    public void Released(long token)
    {
        Log.Note($"released {token}");
        foreach (var checker in _checkers)
            checker.Released(token);
    }

    /// <summary>Returns the first liveness condition that a checker is still waiting for, or null.</summary>
    public string? Outstanding()
    {
        foreach (var checker in _checkers)
        {
            if (checker.Outstanding() is { } what)
                return what;
        }

        return null;
    }

    /// <summary>Reports that a node sent a request.</summary>
    public void Sent(int node, string what)
    {
        Log.Sent(node, what);
        foreach (var checker in _checkers)
            checker.Sent(node, what);
    }

    /// <summary>Reports that the store executed a request.</summary>
    public void Served(int node, string what)
    {
        Log.Served(node, what);
        foreach (var checker in _checkers)
            checker.Served(node, what);
    }

    /// <summary>Reports that a run of leader work started.</summary>
    public void Started(WorkRun run)
    {
        Log.Note($"node {run.Node.Index} runs {run.What} in term {run.Leadership.Token}");
        foreach (var checker in _checkers)
            checker.Started(run);
    }

    /// <summary>Reports that the store accepted a write to the ledger.</summary>
    public void Recorded(Term term, string key, string value)
    {
        foreach (var checker in _checkers)
            checker.Recorded(term, key, value);
    }

    /// <summary>Reports that the store lost its ledger.</summary>
    public void Forgot()
    {
        foreach (var checker in _checkers)
            checker.Forgot();
    }

    /// <summary>Whether the store lost acknowledged state after it granted the older of two terms.</summary>
    public bool Excuses(Leadership one, Leadership other) => Math.Min(GrantOf(one), GrantOf(other)) is var first && Breaks.Exists(b => b.At >= first);

    private long GrantOf(Leadership held) => Reigns.Find(r => r.Leadership == held)?.GrantedAt ?? Time.Now;

    public void BreakAllConnections()
    {
        foreach (var node in Nodes)
            node.Connection?.Break();
    }

    public void Began(Reign reign)
    {
        Reigns.Add(reign);
        Log.Note($"node {reign.Node.Index} leads in term {reign.Token}");
        foreach (var checker in _checkers)
            checker.Began(reign);
    }

    public void Ended(Reign reign)
    {
        Log.Note($"node {reign.Node.Index} ended term {reign.Token}: {reign.Leadership.EndedBecause}");
        foreach (var checker in _checkers)
            checker.Ended(reign);
    }

    private void Schedule()
    {
        foreach (var node in Nodes)
        {
            if (node.Plan.StartsAt >= 0)
                Time.At(node.Plan.StartsAt, node.Start);
        }

        foreach (var fault in _plan.Faults)
        {
            var acting = fault.Fresh();
            Time.At(fault.At, () => Begin(acting));
        }

        Time.At(_plan.SettledBy, End);
    }

    private void Begin(Fault fault)
    {
        Log.Note(fault.ToString());
        ActingFaults.Add(fault);
        if (!fault.IsOrderly)
            _disturbances++;
        if (fault.IsOfStore)
            _storeDisturbances++;
        fault.Begin();
        FaultActions.Begin(this, fault);
        Time.At(fault.EndsAt, () =>
        {
            FaultActions.End(this, fault);
            fault.End();
            ActingFaults.Remove(fault);
            if (!fault.IsOrderly && --_disturbances == 0)
                _calmSince = Time.Now;
            if (fault.IsOfStore && --_storeDisturbances == 0)
                _storeCalmSince = Time.Now;
        });
    }

    private void Turn()
    {
        var inThisInstant = 0;
        while (!_over)
        {
            if (++Steps > MostSteps || ++inThisInstant > MostStepsInOneInstant)
            {
                Fail("TimeAdvances", $"{Steps} steps, {inThisInstant} of them at {Time.Now}: some code is in a busy loop");
                return;
            }

            try
            {
                if (PickReady() is { } host)
                {
                    Log.Ran(host.Node);
                    host.RunNext();
                }
                else
                {
                    var before = Time.Now;
                    if (Time.Next() is not { } next)
                        return;
                    if (Time.Now != before)
                        inThisInstant = 0;
                    next.Happen();
                }
            }
            catch (Exception exception)
            {
                Fail("NothingThrows", exception.ToString());
                return;
            }

            Look();
        }
    }

    private void Look()
    {
        foreach (var node in Nodes)
            node.Look();
        foreach (var checker in _checkers)
            checker.Look();
    }

    private Host? PickReady()
    {
        Host? picked = null;
        var seen = 0;
        foreach (var node in Nodes)
        {
            if (node.Host is { HasReady: true } host && (++seen == 1 || _order.Next(seen) == 0))
                picked = host;
        }

        return picked;
    }
}
