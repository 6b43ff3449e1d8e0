using AspireElection.Stores.Records;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Histories;

/// <summary>
/// One simulation run of a fault plan: real candidates, jobs and store clients against a simulated server, in simulated
/// time and on one thread. Time advances only when nothing is ready to run. The invariant checkers run after each step.
/// </summary>
internal sealed class History
{
    public const string Election = "sim";

    private const int MaxSideElections = 3;

    private const int MaxStepsPerInstant = 20_000;
    private const int MaxSteps = 3_000_000;

    private static readonly string[] s_elections =
        [Election, .. Enumerable.Range(1, MaxSideElections).Select(i => $"side-{i}")];

    private readonly Plan _plan;
    private readonly SeededRandom _order;
    private readonly Checker[] _checkers;
    private bool _hasEnded;
    private int _activeFailures;
    private long _faultFreeSince;
    private int _activeStoreFailures;
    private long _storeFaultFreeSince;

    public History(Plan plan)
    {
        _plan = plan;
        Log = new HistoryLog(Time) { ShowsRequests = plan.HasStandardApplication };
        ThreadId = Environment.CurrentManagedThreadId;
        var random = new SeededRandom(plan.Seed);
        _order = random.Fork(1);
        Server = plan.Kind switch
        {
            StoreKind.Lease => new SimulatedRedis(this, plan.ServerRate),
            StoreKind.Session => new SessionServer(this, plan.ServerRate),
            StoreKind.Folder => new FolderServer(this, plan.ServerRate),
            StoreKind.Queue => new SimulatedEtcd(this, plan.ServerRate),
            StoreKind.Records => new RecordServer(this, plan.ServerRate, random.Fork(2)),
            _ => throw new ArgumentOutOfRangeException(nameof(plan), plan.Kind, null),
        };
        Polling = plan.Kind == StoreKind.Records ? new PollingBounds(plan) : null;
        Register = new FencedRegister(this);
        Nodes =
            [.. plan.Nodes.Select((node, index) => new Node(this, plan, node, index, random.Fork((ulong)index + 10)))];
        _checkers = plan.HasStandardApplication ? Checker.All(this) : [];
        if (Server is RecordServer records)
            _checkers = [.. _checkers, new LeaseRecordIsRespected(this, records.Changes)];
        if (plan.SideElectionCount == 0)
            return;
        _checkers = [.. _checkers, SideChecker = new SideElectionChecker(this)];
    }

    public TrueTime Time { get; } = new();

    /// <summary>The subset of <see cref="StateLosses"/> in which the store lost its data.</summary>
    public List<(long At, bool Notified)> DataLosses { get; } = [];

    public int ThreadId { get; }

    /// <summary>If set, the work that a step queues to the thread pool runs as part of that step.</summary>
    public PrivatePoolQueue? Pool { get; init; }

    public Plan Plan => _plan;

    public WorldMutant Mutant => _plan.Mutant;

    public HistoryLog Log { get; }

    public Server Server { get; }

    /// <summary>The delays that polling adds to the liveness bounds, or null if the store notifies.</summary>
    public PollingBounds? Polling { get; }

    public FencedRegister Register { get; }

    /// <summary>
    /// The main election, to which all invariants apply, followed by the additional (side) elections that share its
    /// database sessions.
    /// </summary>
    public IEnumerable<string> Elections => s_elections.Take(1 + _plan.SideElectionCount);

    public SideElectionChecker? SideChecker { get; }

    public IReadOnlyList<Node> Nodes { get; }

    /// <summary>All leaderships so far, in the order in which they started.</summary>
    public List<LeadershipPeriod> Periods { get; } = [];

    /// <summary>The time at which the store granted each fencing token.</summary>
    public Dictionary<long, long> GrantedAt { get; } = [];

    /// <summary>For each granted fencing token, the terms that the acquiring candidate knew to be live.</summary>
    public Dictionary<long, IReadOnlyList<long>> KnownLiveTerms { get; } = [];

    /// <summary>
    /// When the store lost acknowledged state (data or locks), and whether connected clients could notice it.
    /// </summary>
    public List<(long At, bool Notified)> StateLosses { get; } = [];

    /// <summary>
    /// The term that each follower saw when the store lost its data, and when it expected that term to expire, in true
    /// time.
    /// </summary>
    public List<(Host Host, long At, long Term, long Until)> TermsSeenAtDataLoss { get; } = [];

    /// <summary>Whether a node's request for the etcd server's current time has failed.</summary>
    public bool TimeRequestFailed { get; set; }

    /// <summary>The faults that are currently active.</summary>
    public List<Fault> ActiveFaults { get; } = [];

    /// <summary>The time since which the store's server has been free of faults, or null while one is active.</summary>
    public long? StoreFaultFreeSince => _activeStoreFailures > 0 ? null : _storeFaultFreeSince;

    /// <summary>
    /// The time since which no fault has been active, or null while one is. Operator actions do not count.
    /// </summary>
    public long? FaultFreeSince => _activeFailures > 0 ? null : _faultFreeSince;

    public int Steps { get; private set; }

    public Failure? Failure { get; private set; }

    public Failure? Run()
    {
        try
        {
            foreach (var node in Nodes.Where(node => node.Plan.StartsAt >= 0))
                Time.At(node.Plan.StartsAt, node.Start);
            foreach (var fault in _plan.Faults)
                Schedule(fault.Copy());
            RunUntil(_plan.ConvergenceDeadline);
            foreach (var checker in _checkers)
            {
                if (Failure is null)
                    checker.Finish();
            }
        }
        finally
        {
            foreach (var node in Nodes)
                node.UnregisterTelemetry();
        }

        return Failure;
    }

    /// <summary>Continues the history until the given time, unless it ends or fails earlier.</summary>
    public void RunUntil(long time)
    {
        var before = SynchronizationContext.Current;
        _hasEnded = Failure is not null;
        Time.At(time, End);
        try
        {
            RunEventLoop();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    public void Schedule(Fault fault) => Time.At(fault.At, () => Inject(fault));

    /// <summary>Ends the simulated history with an invariant violation. Only the first violation is kept.</summary>
    public void Fail(string checker, string message)
    {
        if (Failure is not null)
            return;
        Log.Note($"{checker}: {message}");
        Failure = new Failure(checker, message, _plan, Log.Lines(), Log.Hash);
        _hasEnded = true;
    }

    /// <summary>Ends the simulated history after the current simulation step.</summary>
    public void End() => _hasEnded = true;

    public void FailOnThreadEscape(string stackTrace) =>
        Fail("OneThread", $"code ran outside the simulation thread: {stackTrace}");

    /// <summary>Records that the store lost acknowledged state, which permits two leaders for a limited time.</summary>
    /// <param name="cause">A description of what made the store lose state.</param>
    /// <param name="notified">Whether connected clients notice the loss.</param>
    /// <param name="losesTerm">
    /// Whether the store lost the last term. A candidate that knows that term is live must still not acquire the lease.
    /// </param>
    public void RecordStateLoss(string cause, bool notified = true, bool losesTerm = false)
    {
        Log.Note($"the store lost acknowledged state: {cause}");
        StateLosses.Add((Time.Now, notified));
        if (!losesTerm)
            return;
        DataLosses.Add((Time.Now, notified));
        foreach (var node in Nodes)
        {
            if (node is { Candidate: { } candidate, Host: { } host } &&
                candidate.Snapshot() is { IsLeader: false, Leader: { } leader } seen)
                TermsSeenAtDataLoss.Add(
                    (host, Time.Now, leader.Term, Time.Now + host.Clock.InTrueTime(seen.LeaseRemaining.Ticks)));
        }
    }

    /// <summary>Reports that the store granted the lease.</summary>
    /// <param name="candidateId">The ID of the candidate that acquired the lease.</param>
    /// <param name="token">The fencing token of the new term.</param>
    /// <param name="known">The terms that the candidate considered live when it sent its request.</param>
    public void OnGranted(string candidateId, long token, IReadOnlyList<long> known)
    {
        Log.Note($"granted {token} to {candidateId}");
        GrantedAt[token] = Time.Now;
        KnownLiveTerms[token] = known;
        foreach (var checker in _checkers)
            checker.OnGranted(candidateId, token);
    }

    public void OnReleased(long token)
    {
        Log.Note($"released {token}");
        foreach (var checker in _checkers)
            checker.OnReleased(token);
    }

    /// <summary>Reports that a record server is about to apply a write to the lease record.</summary>
    public void OnLeaseRecordChanging(RecordWrite write, LeaseContent before)
    {
        foreach (var checker in _checkers)
            checker.OnLeaseRecordChanging(write, before);
    }

    /// <summary>Returns the first liveness condition that a checker is still waiting for, or null.</summary>
    public string? PendingCondition()
    {
        foreach (var checker in _checkers)
        {
            if (checker.PendingCondition() is { } what)
                return what;
        }

        return null;
    }

    /// <summary>Reports to the checkers that a node sent a request to the store.</summary>
    public void OnRequestSent(int node, string what)
    {
        Log.OnRequestSent(node, what);
        foreach (var checker in _checkers)
            checker.OnRequestSent(node, what);
    }

    /// <summary>Reports that the store executed a request.</summary>
    public void OnRequestServed(int node, string what)
    {
        Log.OnRequestServed(node, what);
        foreach (var checker in _checkers)
            checker.OnRequestServed(node, what);
    }

    /// <summary>Reports that a run of leader work started.</summary>
    public void OnWorkStarted(WorkRun run)
    {
        Log.Note($"node {run.Node.Index} runs {run.Name} in term {run.Leadership.Token}");
        foreach (var checker in _checkers)
            checker.OnWorkStarted(run);
    }

    /// <summary>Reports that the store accepted a write to the ledger.</summary>
    public void OnLedgerWrite(Term term, string key, string value)
    {
        foreach (var checker in _checkers)
            checker.OnLedgerWrite(term, key, value);
    }

    /// <summary>Reports that the store lost its ledger.</summary>
    public void OnLedgerLost()
    {
        foreach (var checker in _checkers)
            checker.OnLedgerLost();
    }

    /// <summary>Whether the store lost acknowledged state after it granted the older of two terms.</summary>
    public bool IsOverlapAllowed(Leadership one, Leadership other) =>
        Math.Min(GrantTimeOf(one), GrantTimeOf(other)) is var first && StateLosses.Exists(b => b.At >= first);

    private long GrantTimeOf(Leadership held) => Periods.Find(r => r.Leadership == held)?.GrantedAt ?? Time.Now;

    public void BreakAllConnections()
    {
        foreach (var node in Nodes)
            node.Connection?.Break();
    }

    public void OnLeadershipStarted(LeadershipPeriod period)
    {
        Periods.Add(period);
        Log.Note($"node {period.Node.Index} leads in term {period.Token}");
        foreach (var checker in _checkers)
            checker.OnLeadershipStarted(period);
    }

    public void OnLeadershipEnded(LeadershipPeriod period)
    {
        Log.Note($"node {period.Node.Index} ended term {period.Token}: {period.Leadership.EndedBecause}");
        foreach (var checker in _checkers)
            checker.OnLeadershipEnded(period);
    }

    private void Inject(Fault fault)
    {
        Log.Note(fault.ToString());
        ActiveFaults.Add(fault);
        if (!fault.IsBenign)
            _activeFailures++;
        if (fault.AffectsStore)
            _activeStoreFailures++;
        fault.Start();
        FaultActions.Start(this, fault);
        Time.At(fault.EndsAt, () =>
        {
            FaultActions.End(this, fault);
            fault.End();
            ActiveFaults.Remove(fault);
            if (!fault.IsBenign && --_activeFailures == 0)
                _faultFreeSince = Time.Now;
            if (fault.AffectsStore && --_activeStoreFailures == 0)
                _storeFaultFreeSince = Time.Now;
        });
    }

    private void RunEventLoop()
    {
        var stepsInInstant = 0;
        while (!_hasEnded)
        {
            if (++Steps > MaxSteps || ++stepsInInstant > MaxStepsPerInstant)
            {
                Fail(
                    "TimeAdvances",
                    $"{Steps} steps, {stepsInInstant} of them at {Time.Now}: some code is in a busy loop");
                return;
            }

            try
            {
                if (PickReady() is { } host)
                {
                    Log.OnStep(host.Node);
                    host.RunNext();
                }
                else
                {
                    var before = Time.Now;
                    if (Time.Next() is not { } next)
                        return;
                    if (Time.Now != before)
                        stepsInInstant = 0;
                    next.Fire();
                }

                while (Pool?.TryRunNext() == true)
                    Steps++;
            }
            catch (Exception exception)
            {
                Fail("NothingThrows", exception.ToString());
                return;
            }

            Check();
        }
    }

    private void Check()
    {
        foreach (var node in Nodes)
            node.Observe();
        foreach (var checker in _checkers)
            checker.Check();
    }

    private Host? PickReady()
    {
        Host? picked = null;
        var seen = 0;
        foreach (var node in Nodes)
        {
            if (node.Host is { HasReadyWork: true } host && (++seen == 1 || _order.Next(seen) == 0))
                picked = host;
        }

        return picked;
    }
}
