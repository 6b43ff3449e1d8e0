namespace AspireElection.Tests.Histories;

/// <summary>A simulated server with a separate clock. It can hang, and restart with or without its data.</summary>
internal abstract class Server(History history, double rate)
{
    private static readonly long s_epoch =
        (new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero) - DateTimeOffset.UnixEpoch).Ticks / 10;

    private readonly Queue<Action> _queuedRequests = new();
    private long _hangsUntil;

    public bool IsUp { get; private set; } = true;

    public History History => history;

    /// <summary>The server's clock, in ticks since the start of the simulated history.</summary>
    protected long Now => (long)(history.Time.Now * rate);

    /// <summary>The server's time, in µs since 1970.</summary>
    protected long Microseconds => s_epoch + Now / 10;

    public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch.AddMilliseconds(Microseconds / 1000);

    /// <summary>
    /// Returns how long the term's lease lasts without a renewal, in true time. Returns null if the term does not hold
    /// the lease or the server does not expire leases.
    /// </summary>
    public virtual long? RemainingLease(Term term) => null;

    /// <summary>Converts a duration on the server's clock to true time.</summary>
    protected long InTrueTime(long ticks) => (long)(ticks / rate);

    /// <summary>Executes a request. It is queued while the server hangs and dropped while the server is down.</summary>
    public void Serve(Action request)
    {
        if (!IsUp)
            return;
        if (history.Time.Now < _hangsUntil)
            _queuedRequests.Enqueue(request);
        else
            request();
    }

    /// <summary>Freezes the server. Requests that arrive in the meantime are executed afterwards.</summary>
    public void Hang(long ticks)
    {
        _hangsUntil = Math.Max(_hangsUntil, history.Time.Now + ticks);
        history.Time.At(_hangsUntil, () =>
        {
            while (history.Time.Now >= _hangsUntil && _queuedRequests.TryDequeue(out var request))
                request();
        });
    }

    public void Stop(bool losesData)
    {
        IsUp = false;
        _queuedRequests.Clear();
        OnStopped(losesData);
        history.BreakAllConnections();
    }

    public void Start()
    {
        IsUp = true;
        OnStarted();
    }

    /// <summary>Deletes all data without breaking any connection.</summary>
    public abstract void Wipe();

    /// <summary>
    /// Terminates the lease holder's session, as an administrator would. Returns false if there is no session to
    /// terminate.
    /// </summary>
    public virtual bool TerminateHolderSession() => false;

    /// <summary>Slows down the statements of one shared database session for the given duration.</summary>
    public virtual void SlowSession(long ticks)
    {
    }

    /// <summary>
    /// Locks the database row of an election as another client would, or unlocks it if the election name is null.
    /// </summary>
    public virtual void LockRow(string? election)
    {
    }

    /// <summary>Called when the server notices that a connection has closed.</summary>
    public abstract void OnDisconnected(Connection connection);

    /// <summary>Creates the store client for one process.</summary>
    public abstract IElectionStore CreateClient(Connection connection);

    protected abstract void OnStopped(bool losesData);

    protected virtual void OnStarted()
    {
    }

    /// <summary>
    /// Schedules an action by the server's clock. If the server hangs at that time, the action is deferred.
    /// </summary>
    protected void AtServerTime(long at, Action action) => history.Time.At((long)(at / rate) + 1, () => Serve(action));
}
