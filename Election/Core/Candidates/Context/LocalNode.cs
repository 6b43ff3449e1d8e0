namespace AspireElection;

/// <summary>This node's identity, its state and its leadership. All parts of a candidate share it.</summary>
internal sealed class LocalNode(CandidateId id, ElectionOptions options, CandidatePurpose purpose)
{
    private readonly Func<string?> _address = options.Address;
    private LeaderLoop? _leaderLoop;
    private NodeState _state = new(options.Priority, options.Observer, options.Standby);
    private volatile bool _isTermInDoubt;

    public CandidateId Id => id;

    public CandidatePurpose Purpose => purpose;

    public bool SendsHeartbeats => purpose is not (CandidatePurpose.Partition or CandidatePurpose.Migrations);

    public bool IsObserver => State.IsObserver;

    /// <inheritdoc cref="ElectionOptions.FailoverOnDisconnect"/>
    public bool FailsOverOnDisconnect { get; } = options.FailoverOnDisconnect == true;

    public bool IsStandby => State.IsStandby;

    /// <summary>Whether this node yields, because the election belongs to another environment.</summary>
    public bool IsExcluded => State.Exclusion == Exclusion.Excluded;

    /// <summary>Whether this node refrains from leading and migrating.</summary>
    public bool IsPassive => IsObserver || IsStandby || IsExcluded;

    public NodeState State => Volatile.Read(ref _state);

    public NodeConduct Conduct => NodeRules.Decide(State, leads: Leadership is not null);

    /// <summary>Calls the application's address function, which may throw.</summary>
    public string? Address => _address();

    /// <summary>The loop of the current term. It remains set while a term that has ended is cleaned up.</summary>
    public LeaderLoop? LeaderLoop => Volatile.Read(ref _leaderLoop);

    /// <summary>The current leadership, if its trust window is still open.</summary>
    public Leadership? Leadership => LeaderLoop?.Leadership is { IsTrusted: true } held ? held : null;

    /// <summary>Whether <see cref="Doubt"/> was called since the current campaign started.</summary>
    public bool IsTermInDoubt { get => _isTermInDoubt; set => _isTermInDoubt = value; }

    /// <summary>Publishes the state, with a full memory barrier.</summary>
    public void SetState(NodeState state) => Interlocked.Exchange(ref _state, state);

    /// <summary>Publishes or clears the current term, with a full memory barrier.</summary>
    public void SetLeaderLoop(LeaderLoop? leaderLoop) => Interlocked.Exchange(ref _leaderLoop, leaderLoop);

    /// <summary>Renews immediately, because the store may no longer hold this node's lease.</summary>
    public void Doubt()
    {
        _isTermInDoubt = true;
        LeaderLoop?.Doubt();
    }

    public Leader AsLeader(Leadership own) => new(id.NodeId, id.Incarnation, AddressOrNull(), own.Token, own.Since);

    /// <summary>
    /// Returns null if the application's address function throws, because reading the status must not fail. The next
    /// heartbeat reports the exception.
    /// </summary>
    public string? AddressOrNull()
    {
        try
        {
            return _address();
        }
        catch (Exception)
        {
            return null;
        }
    }
}
