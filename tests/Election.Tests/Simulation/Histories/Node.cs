using AspireElection.Jobs;
using Microsoft.Extensions.Logging.Abstractions;

namespace AspireElection.Tests.Simulation.Histories;

/// <summary>A simulated node across restarts. Each start creates a new process with a new incarnation.</summary>
internal sealed class Node
{
    private readonly History _history;
    private readonly Plan _plan;
    private readonly Dice _dice;
    private readonly List<Candidate> _candidates = [];
    private int _lives;
    private int _priority;

    public Node(History history, Plan plan, NodePlan node, int index, Dice dice)
    {
        _history = history;
        _plan = plan;
        _dice = dice;
        _priority = node.Priority;
        Plan = node;
        Index = index;
        WallOffset = node.WallOffset;
    }

    public NodePlan Plan { get; }

    public int Index { get; }

    public long WallOffset { get; private set; }

    /// <summary>The current process, or null while the node is down.</summary>
    public Host? Host { get; private set; }

    public Connection? Connection { get; private set; }

    public Connection? RegisterConnection { get; private set; }

    public Candidate? Candidate { get; private set; }

    public LeaderWork? Work { get; private set; }

    /// <summary>The node's candidates in the side elections.</summary>
    public IReadOnlyList<SideNode> Sides { get; private set; } = [];

    /// <summary>The leadership that the node currently reports, if any.</summary>
    public Reign? Reign { get; private set; }

    /// <summary>When the current process started, in true time.</summary>
    public long StartedAt { get; private set; }

    /// <summary>When an operator last forced the node to resign.</summary>
    public long ResignedAt { get; private set; } = long.MinValue;

    /// <summary>When the node last stepped down. The cleanup after a term may take longer.</summary>
    public long LedUntil { get; private set; } = long.MinValue;

    /// <summary>Whether the node is shutting down gracefully.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>Whether the node has started and has neither crashed nor begun to shut down.</summary>
    public bool TakesPart => Candidate is not null && !IsLeaving;

    public int Priority
    {
        get => _priority;
        set
        {
            _priority = value;
            // The callback reads the field, so the latest value wins even if callbacks are reordered.
            if (Candidate is { } candidate && Host is { } host)
                host.Post(_ => candidate.Priority = _priority, null);
        }
    }

    public void Start()
    {
        if (Host is not null)
            return;
        var dice = _dice.For((ulong)++_lives);
        var host = new Host(_history, Index, Plan, _plan, dice.For(1));
        host.Clock.WallOffset = TimeSpan.FromTicks(WallOffset);
        Host = host;
        StartedAt = _history.Time.Now;
        Connection = new Connection(_history, host, _history.Server, new Weather(dice.For(2), _plan.UsualDelay, resends: _plan.Kind != StoreKind.Lease));
        RegisterConnection = new Connection(_history, host, _history.Register, new Weather(dice.For(3), _plan.UsualDelay, resends: false));
        FaultActions.Greet(_history, this);
        host.Post(_ => Begin(host, dice.For(4)), null);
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
        Gone();
    }

    public void Resign()
    {
        ResignedAt = _history.Time.Now;
        if (Candidate is { } candidate && Host is { } host)
            host.Post(_ => _ = candidate.ResignAsync(), null);
    }

    public void StepWall(long ticks)
    {
        WallOffset += ticks;
        if (Host is { } host)
            host.Clock.WallOffset = TimeSpan.FromTicks(WallOffset);
    }

    /// <summary>Returns the node's candidate in a side election, or null if it currently has none.</summary>
    public SideNode? Side(string election)
    {
        foreach (var side in Sides)
        {
            if (side.Election == election)
                return side;
        }

        return null;
    }

    /// <summary>Records any change in the node's leadership. Called after each step.</summary>
    public void Look()
    {
        if (Candidate is not { } candidate || !Host!.Runs)
            return;
        foreach (var side in Sides)
            side.Look();
        if (!candidate.IsLeader)
        {
            EndReign();
            return;
        }

        if (candidate.Leadership is not { } held)
        {
            _history.Fail("LeaderHasLeadership", $"node {Index} reports IsLeader, but its Leadership is null");
            return;
        }

        if (Reign?.Leadership == held)
            return;
        EndReign();
        Reign = new Reign(this, held, _history.Time.Now) { GrantedAt = _history.GrantedAt.GetValueOrDefault(held.Token, _history.Time.Now) };
        _history.Began(Reign);
    }

    /// <summary>Removes the node's candidates from static telemetry state when the history ends.</summary>
    public void Forget()
    {
        foreach (var candidate in _candidates)
            candidate.Telemetry.Unregister();
    }

    private void Begin(Host host, Dice dice)
    {
        var options = OptionsOf(_priority);
        var store = _history.Server.NewClient(Connection!);
        Work = new LeaderWork(_history, this, _plan, dice);
        options.WhileLeading.Add(Work.WriteAsync);
        var candidate = new Candidate(Election, store, options, null, host.Clock, host.Threads, dice);
        var jobs = Work.Jobs().Select(job => new JobRun(job, store, candidate.Telemetry, host.Clock, host.Threads, NullLogger.Instance)).ToList();
        candidate.AddWork(new LeaderJobs(jobs, store, host.Clock, _plan.Lease / 5, NullLogger.Instance).RunAsync);
        _candidates.Add(candidate);
        Candidate = candidate;
        _ = candidate.StartAsync();
        Sides = [.. _history.Elections.Skip(1).Select((election, i) => BeginSide(host, store, election, i + 1, dice))];
    }

    private SideNode BeginSide(Host host, IElectionStore store, string election, int place, Dice dice)
    {
        // Rotate the priorities so that one node does not lead all elections.
        var priority = _plan.Nodes[(Index + place) % _plan.Nodes.Count].Priority;
        var candidate = new Candidate(election, store, OptionsOf(priority), null, host.Clock, host.Threads, dice);
        _candidates.Add(candidate);
        _ = candidate.StartAsync();
        return new SideNode(_history, this, host, election, priority, candidate);
    }

    private ElectionOptions OptionsOf(int priority)
    {
        var options = new ElectionOptions
        {
            NodeId = $"n{Index}",
            Priority = priority,
            LeaseDuration = _plan.Lease,
            Margin = _plan.Margin,
            DrainLimit = _plan.DrainLimit,
            FailoverOnDisconnect = _plan.WaitsForExpiry ? false : null,
        };
        if (_plan.Margin is { } margin)
            options.RenewPeriod = (_plan.Lease - margin) / 2;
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
        Gone();
    }

    /// <summary>
    /// Cleans up after the process has exited. The servers notice the exit unless the node is partitioned.
    /// </summary>
    private void Gone()
    {
        EndReign();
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

    private void EndReign()
    {
        if (Reign is not { } over)
            return;
        Reign = null;
        over.EndedAt = LedUntil = _history.Time.Now;
        _history.Ended(over);
    }
}
