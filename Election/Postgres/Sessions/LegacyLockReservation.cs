using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Waits for a leader that runs an older library version to end its term, and then keeps the legacy advisory lock
/// reserved until this session has tried to acquire the lease.
/// </summary>
/// <remarks>
/// Followers that run the older version queue for the legacy lock. If the reservation ended with the wait, the lock
/// would pass to them before this session could acquire the lease. Old leaders would then keep yielding to a
/// higher-priority new candidate, and only other old nodes would ever take over. A process that campaigns in several
/// elections waits on a spare session, and thereby loses its place in the queue.
/// </remarks>
internal sealed class LegacyLockReservation(NpgsqlConnection connection)
{
    // If the process freezes while it reserves the legacy lock, the idle timeout ends the session and releases the
    // lock.
    private const string Wait = """
        SELECT pg_advisory_lock_shared($1)::text, set_config('idle_session_timeout', $3, false)
            FROM set_config('lock_timeout', $4, true)
        WHERE EXISTS (SELECT FROM election_terms WHERE election = $2 AND lock_key = $1 AND token <> released_token)
        """;

    // The advisory lock may have been granted just as lock_timeout expired.
    private const string UnlockIfGranted = """
        SELECT pg_advisory_unlock_shared($1) FROM pg_locks
        WHERE pid = pg_backend_pid() AND locktype = 'advisory' AND objsubid = 1
            AND (classid::bigint << 32 | objid::bigint) = $1
        """;

    // Advisory locks are reentrant. If the lease was acquired meanwhile, the session holds this lock twice and has
    // already set a new idle timeout.
    private const string End =
        "SELECT pg_advisory_unlock_shared($1), " +
        "CASE WHEN NOT $2 THEN set_config('idle_session_timeout', '0', false) END";

    private long? _reservedKey;

    /// <inheritdoc cref="ILeaseSession.WaitAsync"/>
    public async Task<bool> WaitAsync(long legacyKey, Candidacy candidacy, CancellationToken cancellationToken)
    {
        var reservationTimeout = Sql.Milliseconds(AcquireWindow.GetReservation(candidacy.LeaseDuration));
        // The session may have been opened for another election, or before the candidate's priority changed.
        await connection.RunAsync([SessionSettings.CreateName(candidacy)], cancellationToken);
        await using var batch = connection.Batch(
        [
            Sql.Command(
                Wait, legacyKey, candidacy.Election, reservationTimeout, Sql.Milliseconds(WaitStatement.MaxDuration)),
        ]);
        batch.Timeout = Sql.Seconds(WaitStatement.MaxDuration * 1.5);
        try
        {
            _reservedKey = await batch.ExecuteScalarAsync(cancellationToken) is null ? null : legacyKey;
            return true;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            await connection.RunAsync([Sql.Command(UnlockIfGranted, legacyKey)], cancellationToken);
            return false;
        }
    }

    /// <summary>
    /// Releases the legacy lock if this session has reserved it, so that the next waiter gets it. It never unlocks
    /// twice, which would release the lock of a held lease.
    /// </summary>
    public async Task EndAsync(bool holdsLease, CancellationToken cancellationToken)
    {
        if (_reservedKey is not { } legacyKey)
            return;
        _reservedKey = null;
        try
        {
            await connection.RunAsync([Sql.Command(End, legacyKey, holdsLease)], cancellationToken);
        }
        catch
        {
            // The session would otherwise keep the legacy lock, and block nodes of older versions, for as long as it
            // stays open.
            await connection.CloseAsync();
            throw;
        }
    }
}
