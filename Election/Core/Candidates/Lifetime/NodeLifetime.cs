using AspireElection.Timing;

namespace AspireElection;

/// <summary>
/// Decides how a node starts and exits. It records each event in the <see cref="NodeState"/>, and makes the candidate's
/// loops follow what <see cref="NodeRules"/> derives from that.
/// </summary>
internal sealed partial class NodeLifetime(CandidateCore candidate)
{
    private LazyCompletion _served;
    private LazyCompletion _stopped;

    /// <summary>Completes when all work is admitted.</summary>
    public Task Served => _served.Task;

    private ElectionContext Context => candidate.Context;

    private NodeHost Host => Context.Host;

    private NodeState State => Context.Node.State;

    /// <summary>Guards the state. A dedicated lock would add memory to each of thousands of elections.</summary>
    private object Gate => Context.Node;

    /// <summary>Admits all work and starts the node. Returns false if it was already started or stopped.</summary>
    public bool TryStart()
    {
        // Preparation runs the application's constructors, so it must not hold the lock.
        candidate.Workload?.Prepare();
        return Change(static state => state.Reach(NodePhase.Serving)).Phase == NodePhase.Created;
    }

    /// <summary>Makes the node a member while its host's start waits for the migrations.</summary>
    public void StartMigrating() => Change(static state => state.Reach(NodePhase.Migrating));

    /// <summary>Starts the node if its host has not, and lets the given jobs run.</summary>
    public void StartAheadOfHost(IReadOnlyList<string> jobs) => Change(state => state.Phase < NodePhase.Serving
        ? state.Reach(NodePhase.AheadOfHost) with { AwaitedJobs = state.AwaitedJobs.Union(jobs) }
        : state);

    public Task StopAsync()
    {
        // All callers share one stop operation. Otherwise a second caller could dispose the store while the first is
        // still releasing the lease.
        var isFirst = Change(static state => state.Reach(NodePhase.Draining)).Phase < NodePhase.Draining;
        var stopped = isFirst ? StopOnceAsync() : _stopped.Task;
        // The stop waits for the node's work, so that work cannot wait for the stop.
        return OwnCaller is null ? stopped : Task.CompletedTask;
    }

    public void SetPriority(int priority) => Change(state => state with { Priority = priority });

    /// <summary>Enters or leaves standby, and returns whether that is a change.</summary>
    public bool TrySetStandby(bool isStandby) =>
        Change(state => state with { IsStandby = isStandby }).IsStandby != isStandby;

    public void SetExclusion(Exclusion exclusion) => Change(state => state with { Exclusion = exclusion });

    /// <summary>Makes this node an observer until the result is disposed. A current term continues.</summary>
    public IDisposable Abstain() =>
        Count(static (state, change) => state with { Abstentions = state.Abstentions + change });

    /// <summary>Asks the leader to hand over to this node, until the result is disposed.</summary>
    public IDisposable RequestHandover() => Count(static (state, change) =>
        state with { HandoverRequests = state.HandoverRequests + change, HasRequestedHandover = true });

    /// <summary>Counts a caller that waits for the migrations, until the result is disposed.</summary>
    public IDisposable AwaitSchema() => Count(static (state, change) =>
        state.Reach(SchemaNeed.Unmet) with { SchemaWaits = state.SchemaWaits + change });

    public void OnMigrated() => Change(static state => state.Reach(SchemaNeed.Met));

    public void SetRecordNeedsLeader(bool needsLeader)
    {
        if (State.RecordNeedsLeader != needsLeader)
            Change(state => state with { RecordNeedsLeader = needsLeader });
    }

    private Undo Count(Func<NodeState, int, NodeState> add)
    {
        Change(state => add(state, 1));
        return new Undo(() => Change(state => add(state, -1)));
    }

    /// <summary>Changes the state, and acts on what follows from that. Returns the previous state.</summary>
    private NodeState Change(Func<NodeState, NodeState> change)
    {
        NodeState before, after;
        lock (Gate)
        {
            before = State;
            after = change(before);
            Context.Node.SetState(after);
            // Whatever starts does so under the lock, so that a concurrent stop finds it started.
            StartWhatIsAdmitted(before, after);
        }

        var leads = Context.Node.Leadership is not null;
        if (before.Phase != NodePhase.Created)
            candidate.Loop.OnConductChanged(NodeRules.Decide(before, leads), NodeRules.Decide(after, leads));

        return before;
    }

    private void StartWhatIsAdmitted(NodeState before, NodeState after)
    {
        var beginsToServe = before.Phase != NodePhase.Serving && after.Phase == NodePhase.Serving;
        if (beginsToServe)
            _served.Set();

        if (beginsToServe || after.AwaitedJobs != before.AwaitedJobs)
            candidate.Workload?.OnAdmitted();

        if (before.Phase == NodePhase.Created && after.Phase is > NodePhase.Created and < NodePhase.Draining)
            candidate.StartLoops();
    }

    private async Task StopOnceAsync()
    {
        using var detached = CallerContext.Leave();
        try
        {
            await candidate.StopLoopsAsync();
        }
        finally
        {
            Change(static state => state.Reach(NodePhase.Stopped));
            _stopped.Set();
        }
    }
}
