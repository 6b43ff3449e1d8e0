namespace AspireElection;

/// <summary>Grants, renews and releases the lease of each election.</summary>
/// <remarks>
/// An implementation must meet these requirements:
/// <list type="number">
/// <item>At most one term of an election is valid at a time, and tokens follow <see cref="FencingToken.Next"/>.</item>
/// <item>
/// An acquisition waits in the queue until the lease is granted. The store chooses how to wait: by blocking on the
/// server, by notification or by polling. It throws if the store is unreachable, and the caller backs off.
/// </item>
/// <item>
/// A canceled or failed acquisition blocks other candidates for at most one lease duration. The same incarnation may
/// reclaim its orphaned lease with a new token.
/// </item>
/// <item>Renewal and release identify the exact term, and change nothing if that term does not hold the lease.</item>
/// <item>
/// A release passes the lease to one successor, the highest-ranked or next waiter. It does not wake all waiters.
/// </item>
/// <item>
/// No decision depends on a node's wall clock. Expiry is determined by the server's clock or, if there is no server, by
/// each observer's <see cref="TimeProvider"/>.
/// </item>
/// </list>
/// All members are thread-safe and can be used for several elections concurrently.
/// </remarks>
public interface ILeaseStore
{
    /// <summary>
    /// Gets the short name of the store type as used in configuration, such as <c>redis</c>, <c>postgres</c> or
    /// <c>file</c>.
    /// </summary>
    string Kind { get; }

    /// <summary>Waits in the queue until the lease is granted.</summary>
    /// <exception cref="OperationCanceledException">
    /// The token was canceled. The candidate has left the queue.
    /// </exception>
    /// <exception cref="StoreUnavailableException">
    /// The store is unreachable, refused the request or is unsuitable for elections. The message names the server, the
    /// problem and the remedy.
    /// </exception>
    ValueTask<Grant> AcquireAsync(Candidacy candidacy, CancellationToken cancellationToken);

    /// <summary>
    /// Extends the lease by another <paramref name="leaseDuration"/>. If it throws, the outcome is unknown.
    /// </summary>
    /// <param name="term">The exact term to renew.</param>
    /// <param name="leaseDuration">
    /// The lease duration, which is positive and the same as at acquisition. etcd rounds it up to whole seconds.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">
    /// The store did not respond in time or refused the request.
    /// </exception>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    ValueTask<RenewAnswer> RenewAsync(Term term, TimeSpan leaseDuration, CancellationToken cancellationToken);

    /// <summary>
    /// Releases the lease and passes it to one successor if candidates are waiting. Has no effect if the term has
    /// ended.
    /// </summary>
    /// <exception cref="StoreUnavailableException">
    /// The store did not respond in time or refused the request. The outcome is unknown, and other candidates may have
    /// to wait for the lease to expire.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was canceled. The lease may have been released.
    /// </exception>
    ValueTask ReleaseAsync(Term term, CancellationToken cancellationToken);

    /// <summary>
    /// Streams the current state of the lease, followed by each change that the store reports: a new leader, a release
    /// or a new expiry after a renewal. A slow reader receives the latest state and may miss intermediate ones. If the
    /// store becomes unavailable, the enumeration throws and the caller must start a new one.
    /// </summary>
    /// <exception cref="StoreUnavailableException">
    /// Thrown during enumeration if the store is or becomes unreachable, or refuses the request.
    /// </exception>
    /// <exception cref="OperationCanceledException">Thrown during enumeration if the token is canceled.</exception>
    IAsyncEnumerable<Sighting> ObserveAsync(string election, CancellationToken cancellationToken);
}
