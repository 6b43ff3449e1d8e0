namespace AspireElection.Dashboard.Watching;

/// <summary>The reads that determine whether the store is available.</summary>
internal enum StoreRead
{
    /// <summary>The observation of the lease.</summary>
    Lease,

    /// <summary>The read of the members and jobs.</summary>
    Lists,
}

/// <summary>
/// Decides when failed reads of one election are a store outage. An outage starts when the lease or the lists cannot be
/// read, except during a slow start, and ends when neither read is failing. The caller serializes
/// <see cref="RecordSuccess"/> and <see cref="RecordFailure"/>.
/// </summary>
internal sealed class OutageDetector(string storeKind, TimeProvider clock)
{
    /// <summary>
    /// How long the first reads may time out before that is an outage. They include connecting and JIT compilation,
    /// which take many seconds in a process with little CPU.
    /// </summary>
    private static readonly TimeSpan StartupAllowance = TimeSpan.FromSeconds(15);

    private readonly DateTimeOffset _startedAt = clock.GetUtcNow();
    private readonly ReadStatus _lease = new();
    private readonly ReadStatus _lists = new();
    private volatile bool _hasFirstReadTimedOut;

    public bool HasEverSucceeded(StoreRead read) => StatusOf(read).HasEverSucceeded;

    public bool HasLastAttemptSucceeded(StoreRead read) =>
        StatusOf(read) is { HasEverSucceeded: true, IsFailing: false };

    /// <summary>Records the error of a read that has had no result yet. A timeout indicates a slow start.</summary>
    public void RecordFirstReadError(Exception exception)
    {
        if (exception is OperationCanceledException or TimeoutException)
            _hasFirstReadTimedOut = true;
    }

    /// <summary>
    /// Whether the errors of first reads are ignored, because one has timed out and <see cref="StartupAllowance"/> has
    /// not elapsed. The errors that follow are the store's own timeouts, unless this host's candidate confirms the
    /// outage.
    /// </summary>
    public bool IsSlowStart(Candidate? localCandidate)
    {
        var isStarting = clock.GetUtcNow() - _startedAt < StartupAllowance;
        return _hasFirstReadTimedOut && isStarting && localCandidate?.StoreError is null;
    }

    /// <summary>Records a successful read. Returns the outage if the other read still fails, or else null.</summary>
    public StoreOutage? RecordSuccess(StoreRead read, MonitorSnapshot before)
    {
        var status = StatusOf(read);
        status.IsFailing = false;
        status.HasEverSucceeded = true;
        return _lease.IsFailing || _lists.IsFailing ? before.Outage : null;
    }

    /// <summary>Records a failed read, and returns the outage that it starts or continues.</summary>
    public StoreOutage RecordFailure(StoreRead read, Exception exception, MonitorSnapshot before)
    {
        StatusOf(read).IsFailing = true;
        var since = before.Outage?.Since ?? before.LastResponseAt ?? _startedAt;
        return new StoreOutage(since, StoreOutage.Describe(storeKind, exception));
    }

    private ReadStatus StatusOf(StoreRead read) => read == StoreRead.Lease ? _lease : _lists;

    private sealed class ReadStatus
    {
        public bool HasEverSucceeded { get; set; }

        public bool IsFailing { get; set; }
    }
}
