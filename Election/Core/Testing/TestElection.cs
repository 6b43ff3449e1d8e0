using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Stores.InProcess;
using AspireElection.Timing;

namespace AspireElection.Testing;

/// <summary>
/// An election in memory, for tests of what runs on a leader: nobody leads until the test says who. It takes the place of the store:
/// <c>builder.AddElection("shop").UseStore(test)</c>, or later in a host <c>services.AddKeyedSingleton&lt;IElectionStore&gt;("shop", test)</c>.
/// It grants the migration lease by itself, so an application that waits for its migrations starts.
/// </summary>
/// <param name="clock">By which jobs are due, such as a <c>FakeTimeProvider</c> that the test sets; default: real time. Leases always go by real time.</param>
public sealed class TestElection(TimeProvider? clock = null) : StoreBehind("memory")
{
    private readonly InProcessStore _store = new(BootClock.Instance);
    private readonly Lock _gate = new();
    private TaskCompletionSource _named = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Candidate? _leader;
    private Term? _lost;

    /// <inheritdoc/>
    public override string Promise => "whom the test names leads";

    internal override StoreCapabilities Capabilities { get; } = new() { JobClock = clock, LeaseEndsWithProcess = true };

    /// <summary>This node leads now. Who led before has lost the seat.</summary>
    /// <param name="node">Of a host: <c>host.GetElection("shop")</c>. It is started where it is not.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    public async Task LeadAsync(Candidate node, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(node);
        if (Volatile.Read(ref _leader) is { } before && before != node)
            await LoseAsync(before, cancellationToken);
        TaskCompletionSource named;
        lock (_gate)
        {
            _leader = node;
            (named, _named) = (_named, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        named.SetResult();
        await node.UntilLeadingAsync(cancellationToken);
    }

    /// <summary>This node loses the seat now, as if the store had taken it away. Nobody leads until the test names somebody.</summary>
    /// <returns>When the node knows it, and <see cref="Leadership.Lost"/> has fired.</returns>
    public async Task LoseAsync(Candidate node, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(node);
        lock (_gate)
            _leader = _leader == node ? null : _leader;
        if (node.Leadership is not { } held)
            return;
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var fires = held.Lost.Register(lost.SetResult);
        Volatile.Write(ref _lost, held.Term);
        // It asks the store at once.
        node.Context.Node.Doubt();
        await lost.Task.WaitAsync(cancellationToken);
        await _store.ReleaseAsync(held.Term, cancellationToken);
    }

    /// <summary>Runs a job now, whatever its schedule says, and waits for the end of the run.</summary>
    /// <param name="node">The leader.</param>
    /// <param name="job">The job's name.</param>
    /// <param name="cancellationToken">Ends the waiting.</param>
    /// <returns>What the run left: <see cref="JobState.State"/> and <see cref="JobState.LastError"/> say how it ended.</returns>
    /// <exception cref="InvalidOperationException">The node does not lead, or has no such job.</exception>
    public async Task<JobState> RunJobAsync(Candidate node, string job, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(node);
        if (node.JobClient.Find(job) is not { } run)
            throw new InvalidOperationException($"Node {node.Id.NodeId} has no job '{job}'.");
        var ended = new TaskCompletionSource<JobState>(TaskCreationOptions.RunContinuationsAsynchronously);
        // One that is under way by its schedule is not the one that is asked for.
        var before = run.Begun;
        run.Left += End;
        try
        {
            // A new leader reads first what was done before it.
            while (!node.TryRunJob(job))
            {
                if (!node.IsLeader)
                    throw new InvalidOperationException($"Node {node.Id.NodeId} does not lead; call {nameof(LeadAsync)} before.");
                await Task.Delay(TimeSpan.FromMilliseconds(5), BootClock.Instance, cancellationToken);
            }

            return await ended.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            run.Left -= End;
        }

        void End(int number, JobState state)
        {
            if (number > before)
                ended.TrySetResult(state);
        }
    }

    /// <inheritdoc/>
    public override async ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(candidacy);
        while (true)
        {
            Task named;
            lock (_gate)
            {
                if (candidacy.IsForMigrations || _leader?.Id == candidacy.Id)
                    break;
                named = _named.Task;
            }

            await named.WaitAsync(cancellationToken);
        }

        return await _store.AcquireAsync(candidacy, cancellationToken);
    }

    /// <inheritdoc/>
    public override ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken) =>
        term == Volatile.Read(ref _lost) ? ValueTask.FromResult(RenewAnswer.Lost) : base.RenewAsync(term, leaseDuration, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync() => _store.DisposeAsync();

    /// <inheritdoc/>
    protected override Task<IElectionStore> OpenAsync(CancellationToken cancellationToken) => Task.FromResult<IElectionStore>(_store);
}
