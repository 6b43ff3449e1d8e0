namespace AspireElection;

// The wait for a tenant's database.
public partial interface ILeaderElection
{
    /// <summary>
    /// Waits until a tenant's database has this build's schema, and creates or migrates it if necessary. Call it at
    /// sign-up, after the tenant was committed, and in the middleware that selects the tenant.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A process checks each tenant's database once, and afterwards returns from memory. Concurrent calls on any nodes
    /// migrate once, and do not wait for other tenants.
    /// </para>
    /// <para>
    /// The key may come from a request. An unknown key waits for a new call of the tenants' source, which all callers
    /// share, and which begins at least 500 ms after the previous one has ended.
    /// </para>
    /// <para>An observer or a node on standby waits up to 30 seconds for another node to migrate the tenant.</para>
    /// </remarks>
    /// <param name="key">The tenant's key, compared ordinally with those that the source returns.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the migration.</param>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    /// <exception cref="KeyNotFoundException">The tenants' source does not return the key.</exception>
    /// <exception cref="InvalidOperationException">
    /// The tenant's migration or the source has failed, with the cause as the inner exception. Also if the election has
    /// no step for tenants.
    /// </exception>
    /// <exception cref="OperationCanceledException">The token was canceled, or the candidate was stopped.</exception>
    Task EnsureMigratedAsync(string key, CancellationToken cancellationToken = default);
}
