using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Histories;

/// <summary>A simulated node across restarts. Each start creates a new process with a new incarnation.</summary>
internal sealed class Node
{
    private readonly History _history;
    private readonly Plan _plan;
    private readonly SeededRandom _random;
    private readonly List<Candidate> _candidates = [];
    private int _startCount;
    private int _priority;

    public Node(History history, Plan plan, NodePlan node, int index, SeededRandom random)
    {
        _history = history;
        _plan = plan;
        _random = random;
        _priority = node.Priority;
        Plan = node;
        Index = index;
        WallOffset = node.WallOffset;
    }

    public NodePlan Plan { get; }

    public int Index { get; }

    public long WallOffset { get; private set; }

    /// <summary>The node's current simulated process, or null while the node is down.</summary>
    public Host? Host { get; private set; }

    public Connection? Connection { get; private set; }

    public Connection? RegisterConnection { get; private set; }

    public Candidate? Candidate { get; private set; }

    public LeaderWork? Work { get; private set; }

    /// <summary>The node's candidates in the additional (side) elections that share its database sessions.</summary>
    public IReadOnlyList<SideNode> Sides { get; private set; } = [];

    /// <summary>The leadership that the node currently reports, if any.</summary>
    public LeadershipPeriod? CurrentPeriod { get; private set; }

    /// <summary>When the current process started, in true time.</summary>
    public long StartedAt { get; private set; }

    /// <summary>When an operator last forced the node to resign.</summary>
    public long ResignedAt { get; private set; } = long.MinValue;

    /// <summary>When the node's priority was last set, which restarts its campaign.</summary>
    public long PriorityChangedAt { get; private set; } = long.MinValue;

    /// <summary>When the node last stepped down. The cleanup after a term may take longer.</summary>
    public long LedUntil { get; private set; } = long.MinValue;

    /// <summary>Whether the node is shutting down gracefully.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>Whether the node has started and has neither crashed nor begun to shut down.</summary>
    public bool IsParticipating => Candidate is not null && !IsLeaving;

    public int Priority
    {
        get => _priority;
        set
        {
            (_priority, PriorityChangedAt) = (value, _history.Time.Now);
            // The callback reads the priority field, so the latest priority wins even if callbacks are reordered.
            if (Candidate is { } candidate && Host is { } host)
                host.Post(_ => candidate.Priority = _priority, null);
        }
    }

    public void Start()
    {
        if (Host is not null)
            return;
        var random = _random.Fork((ulong)++_startCount);
        var host = new Host(_history, Index, Plan, _plan, random.Fork(1));
        host.Clock.WallOffset = TimeSpan.FromTicks(WallOffset);
        Host = host;
        StartedAt = _history.Time.Now;
        Connection = new Connection(
            _history,
            host,
            _history.Server,
            new NetworkConditions(
                random.Fork(2),
                _plan.BaseLatency,
                retransmits: _plan.Kind is not (StoreKind.Lease or StoreKind.Records))
            {
                IsPooled = _plan.Kind == StoreKind.Records,
            });
        RegisterConnection = new Connection(
            _history,
            host,
            _history.Register,
            new NetworkConditions(random.Fork(3), _plan.BaseLatency, retransmits: false));
        FaultActions.ApplyActiveFaults(_history, this);
        host.Post(_ => StartCandidates(host, random.Fork(4)), null);
    }

    /// <summary>Shuts the node down gracefully and then ends its process.</summary>
    public void Leave()
    {
        if (Candidate is not { } candidate || Host is not { } host || IsLeaving)
            return;
        IsLeaving = true;
        host.Post(_ => _ = LeaveAsync(candidate, host), null);
    }

    public void Crash()
    {
        if (Host is not { } host)
            return;
        host.Crash();
        OnProcessExited();
    }

    public void Resign()
    {
        ResignedAt = _history.Time.Now;
        if (Candidate is { } candidate && Host is { } host)
            host.Post(_ => _ = candidate.ResignAsync(), null);
    }

    public void StepWallClock(long ticks)
    {
        WallOffset += ticks;
        if (Host is { } host)
            host.Clock.WallOffset = TimeSpan.FromTicks(WallOffset);
    }

    /// <summary>
    /// Returns the node's candidate in an additional (side) election, or null if it currently has none.
    /// </summary>
    public SideNode? FindSide(string election)
    {
        foreach (var side in Sides)
        {
            if (side.Election == election)
                return side;
        }

        return null;
    }

    /// <summary>Records any change in the node's leadership. Called after each simulation step.</summary>
    public void Observe()
    {
        if (Candidate is not { } candidate || !Host!.IsRunning)
            return;
        foreach (var side in Sides)
            side.Observe();
        if (!candidate.IsLeader)
        {
            EndPeriod();
            return;
        }

        if (candidate.Leadership is not { } held)
        {
            _history.Fail("LeaderHasLeadership", $"node {Index} reports IsLeader, but its Leadership is null");
            return;
        }

        if (CurrentPeriod?.Leadership == held)
            return;
        EndPeriod();
        CurrentPeriod = new LeadershipPeriod(this, held, _history.Time.Now)
        {
            GrantedAt = _history.GrantedAt.GetValueOrDefault(held.Token, _history.Time.Now),
        };
        _history.OnLeadershipStarted(CurrentPeriod);
    }

    /// <summary>Removes the node's candidates from static telemetry state when the simulated history ends.</summary>
    public void UnregisterTelemetry()
    {
        foreach (var candidate in _candidates)
            candidate.Telemetry.Unregister();
    }

    private void StartCandidates(Host host, SeededRandom random)
    {
        var store = _history.Server.CreateClient(Connection!);
        if (_plan.RunProcess is { } run)
        {
            run(this, store, random);
            return;
        }

        var options = CreateOptions(_priority);
        if (_plan.CreateCandidate is { } create)
        {
            _candidates.Add(Candidate = create(this, store, options, random));
            // A wait for the migrations starts the candidate itself.
            if (!Candidate.Loop.IsStarted)
                _ = Candidate.StartAsync();
            return;
        }

        Work = new LeaderWork(_history, this, _plan, random);
        options.WhileLeading.Add(Work.WriteAsync);
        var candidate = CreateMainCandidate(host, store, options, random);
        List<WorkDefinition> jobs =
            [.. Work.Jobs().Select(job => new JobDefinition(job, Election, host.Clock, NullLogger.Instance))];
        // The checkers know only the planned elections, so the commands come from an empty store. The partition
        // histories cover commands.
        var commands = new JobCommandStore(
            new Candidate(Election, new InProcessStore(host.Clock), options, null, candidate.Context.Runtime with
            {
                Random = new Random(0),
            }).Context);
        var feed = new CommandFeed(candidate.Context, commands, jobs, host.Clock);
        candidate.AddWork(new WorkRunner(new(candidate.Context, candidate.Context, host.Clock, feed), jobs).RunAsync);
        _candidates.Add(candidate);
        Candidate = candidate;
        _ = candidate.StartAsync();
        Sides =
        [
            .. _history.Elections.Skip(1)
                .Select((election, i) => StartSideCandidate(host, store, election, i + 1, random)),
        ];
    }

    private Candidate CreateMainCandidate(Host host, IElectionStore store, ElectionOptions options, SeededRandom random)
    {
        var runtime = new ElectionRuntime(host.Clock, host.Threads, random);
        if (!_plan.Faults.Any(fault => fault.Kind == FaultKind.BusyPool))
            return new Candidate(Election, store, options, null, runtime);

        host.Threads.IsBusy = () => _history.ActiveFaults.Exists(f => f.Kind == FaultKind.BusyPool);
        var busyStore = new BusyPoolStore(store, host.Clock, host.Threads.IsBusy);
        var candidate = new Candidate(Election, busyStore, options, null, runtime);
        candidate.Context.Backup = new BackupRenewer(candidate.Context, options.StarvationLimit);
        return candidate;
    }

    private SideNode StartSideCandidate(
        Host host, IElectionStore store, string election, int offset, SeededRandom random)
    {
        // Rotate the priorities so that one node does not lead all elections.
        var priority = _plan.Nodes[(Index + offset) % _plan.Nodes.Count].Priority;
        var candidate =
            new Candidate(election, store, CreateOptions(priority), null, new(host.Clock, host.Threads, random));
        _candidates.Add(candidate);
        _ = candidate.StartAsync();
        return new SideNode(_history, this, host, election, priority, candidate);
    }

    private ElectionOptions CreateOptions(int priority)
    {
        var options = new ElectionOptions
        {
            NodeId = $"n{Index}",
            Priority = priority,
            LeaseDuration = _plan.LeaseDuration,
            Margin = _plan.Margin,
            DrainLimit = _plan.DrainLimit,
            FailoverOnDisconnect = _plan.FailsOverOnDisconnect,
        };
        if (_plan.Margin is { } margin)
            options.RenewPeriod = (_plan.LeaseDuration - margin) / 2;
        return options;
    }

    private const string Election = History.Election;

    private async Task LeaveAsync(Candidate candidate, Host host)
    {
        Task[] stops = [candidate.StopAsync(), .. Sides.Select(s => s.Candidate.StopAsync())];
        foreach (var stop in stops)
            await stop;
        if (Host != host)
            return;
        host.Crash();
        OnProcessExited();
    }

    /// <summary>
    /// Cleans up after the process has exited. The servers notice the exit unless the node is partitioned.
    /// </summary>
    private void OnProcessExited()
    {
        EndPeriod();
        var (connection, registerConnection) = (Connection!, RegisterConnection!);
        Host = null;
        Candidate = null;
        Sides = [];
        IsLeaving = false;
        Connection = null;
        RegisterConnection = null;
        Work = null;
        connection.ProcessEnded();
        registerConnection.ProcessEnded();
    }

    private void EndPeriod()
    {
        if (CurrentPeriod is not { } ended)
            return;
        CurrentPeriod = null;
        ended.EndedAt = LedUntil = _history.Time.Now;
        _history.OnLeadershipEnded(ended);
    }
}
