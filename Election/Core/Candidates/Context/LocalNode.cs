namespace AspireElection;

/// <summary>This node's identity, and the leadership that it holds. All parts of a candidate share it.</summary>
internal sealed class LocalNode(CandidateId id, ElectionOptions options, CandidatePurpose purpose)
{
    /// <summary>Moves a priority below all usual ones, and keeps the order among the nodes that add it.</summary>
    private const int LastPlaceOffset = -1_000_000_000;

    private readonly Func<string?> _address = options.Address;
    private LeaderLoop? _leaderLoop;
    private int _priority = options.Priority;
    private int _handoverRequests;
    private bool _isStandby = options.Standby;
    private bool _campaignsLast;
    private bool _isStartOverdue;
    private volatile bool _hasRequestedHandover;
    private volatile bool _isTermInDoubt;

    public CandidateId Id => id;

    public CandidatePurpose Purpose => purpose;

    public bool SendsHeartbeats => purpose != CandidatePurpose.Partition;

    public bool IsObserver { get; } = options.Observer;

    /// <inheritdoc cref="ElectionOptions.FailoverOnDisconnect"/>
    public bool FailsOverOnDisconnect { get; } = options.FailoverOnDisconnect == true;

    public bool IsStandby => Volatile.Read(ref _isStandby);

    /// <summary>Whether this node refrains from leading and migrating, as an observer or a standby node.</summary>
    public bool IsPassive => IsObserver || IsStandby;

    public int Priority => Volatile.Read(ref _priority);

    /// <summary>
    /// The priority that other nodes see. A leader yields to a higher priority, so a request for a handover is
    /// advertised as the highest, and standby as the lowest.
    /// </summary>
    public int AdvertisedPriority
    {
        get
        {
            if (IsStandby)
                return Member.StandbyPriority;

            if (Volatile.Read(ref _handoverRequests) > 0)
                return int.MaxValue;

            return CampaignsLast ? Math.Max(Priority, LastPlaceOffset) + LastPlaceOffset : Priority;
        }
    }

    /// <summary>
    /// Whether this node would run only part of its work, and so lets others lead. A leader is preempted for that only
    /// if the start of its host is overdue.
    /// </summary>
    public bool CampaignsLast
    {
        get
        {
            if (Volatile.Read(ref _handoverRequests) != 0)
                return false;

            if (Volatile.Read(ref _isStartOverdue))
                return true;

            return Volatile.Read(ref _campaignsLast) && Leadership is null;
        }
    }

    /// <summary>Whether this node has ever needed a job that the leader's build lacked.</summary>
    public bool HasRequestedHandover => _hasRequestedHandover;

    /// <summary>Calls the application's address function, which may throw.</summary>
    public string? Address => _address();

    /// <summary>The loop of the current term. It remains set while a term that has ended is cleaned up.</summary>
    public LeaderLoop? LeaderLoop => Volatile.Read(ref _leaderLoop);

    /// <summary>The current leadership, if its trust window is still open.</summary>
    public Leadership? Leadership => LeaderLoop?.Leadership is { IsTrusted: true } held ? held : null;

    /// <summary>Whether <see cref="Doubt"/> was called since the current campaign started.</summary>
    public bool IsTermInDoubt { get => _isTermInDoubt; set => _isTermInDoubt = value; }

    /// <summary>Sets the priority, and returns whether it changed.</summary>
    public bool TrySetPriority(int priority) => Interlocked.Exchange(ref _priority, priority) != priority;

    /// <summary>Enters or leaves standby with a full memory barrier, and returns whether that is a change.</summary>
    public bool TrySetStandby(bool isStandby) => Interlocked.Exchange(ref _isStandby, isStandby) != isStandby;

    /// <summary>Whether a member advertises the priority of a node that <see cref="CampaignsLast"/>.</summary>
    public static bool IsInLastPlace(Member member) => member.Priority < LastPlaceOffset / 2;

    /// <summary>Returns whether that is a change.</summary>
    public bool TrySetCampaignsLast(bool isLast) => Interlocked.Exchange(ref _campaignsLast, isLast) != isLast;

    /// <summary>Records whether the start of the host is overdue, and returns whether that is a change.</summary>
    public bool TrySetStartOverdue(bool isOverdue) => Interlocked.Exchange(ref _isStartOverdue, isOverdue) != isOverdue;

    public void CountHandoverRequests(int change)
    {
        _hasRequestedHandover = true;
        Interlocked.Add(ref _handoverRequests, change);
    }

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
