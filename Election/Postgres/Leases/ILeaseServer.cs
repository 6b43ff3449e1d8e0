using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The PostgreSQL operations that leases need. The simulation tests replace this interface and run the production code
/// that calls it.
/// </summary>
internal interface ILeaseServer
{
    /// <summary>
    /// Opens a session that can acquire leases with the lease duration of <paramref name="first"/>, and creates any
    /// missing tables.
    /// </summary>
    Task<ILeaseSession> OpenAsync(Candidacy first, CancellationToken cancellationToken);

    /// <summary>
    /// Registers <paramref name="onReleased"/> to be called with each election whose lease is released
    /// by a session that still holds other leases, or is vacated. Notifications can be lost.
    /// </summary>
    void Listen(Action<string> onReleased);

    /// <summary>Records, without its session, that a term's leader has stopped, and notifies the candidates.</summary>
    Task VacateAsync(Term term, CancellationToken cancellationToken);

    /// <summary>Persists a longer lease duration for the term.</summary>
    Task ExtendLeaseDurationAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken);
}

/// <summary>
/// A database session that either acquires and holds leases, or waits for a lease holder's session to end. It never
/// waits while it holds a lease, because the server's idle timeout cannot end a session that is running a statement.
/// </summary>
internal interface ILeaseSession : IAsyncDisposable
{
    bool IsOpen { get; }

    /// <summary>The thread that owns the session, or null while the session uses the thread pool.</summary>
    SessionThread? Thread { get; }

    /// <summary>Moves the session and its caller to a dedicated thread, until its last lease is released.</summary>
    Task StartThreadAsync(TimeSpan renewPeriod);

    /// <summary>Resumes that thread if it has missed a response. Blocks, and does not throw.</summary>
    void UnblockThread();

    /// <summary>
    /// Acquires the leases that are free, and records a renewal if there are any. Must not be called for a lease that
    /// this session holds.
    /// </summary>
    /// <param name="requests">The leases to acquire.</param>
    /// <param name="trustedTime">See <see cref="ServerClock.TrustedTime"/>.</param>
    Task<AcquireResponse> AcquireAsync(IReadOnlyList<AcquireRequest> requests, long trustedTime);

    /// <summary>
    /// Releases leases, and ignores those that are already free. If the session holds no other lease, the sessions that
    /// are waiting for it are woken.
    /// </summary>
    Task ReleaseAsync(IReadOnlyList<HeldLease> leases, bool isLast);

    /// <summary>
    /// Publishes this process's waiting candidates for the lifetime of this session, and notifies all observers that
    /// the leases of the given elections have changed.
    /// </summary>
    Task PublishAsync(IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections);

    /// <summary>
    /// Renews all of this session's leases with one heartbeat, which fails unless it can record that. Returns false if
    /// a different server backend, which holds none of them, responded.
    /// </summary>
    Task<bool> HeartbeatAsync(TimeSpan leaseDuration);

    /// <summary>
    /// Waits until the holder's lock is free, unless the holder has already released one of the requested leases.
    /// Returns false if the statement timed out.
    /// </summary>
    Task<bool> WaitAsync(long holder, IReadOnlyList<Candidacy> waiting);

    /// <summary>
    /// Waits until the signal is set or the deadline passes. If the session ends, returns the error immediately. The
    /// error is not thrown, because throwing is slow and would delay stepping down while another node may already lead.
    /// </summary>
    Task<Exception?> IdleAsync(WakeSignal wakeSignal, long until);

    /// <summary>Cancels the running statement, which also ends the session. Never blocks.</summary>
    void Abort();
}
