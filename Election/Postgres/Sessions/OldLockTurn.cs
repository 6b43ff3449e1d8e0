using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Waits for the end of a leader of an older version, and keeps its turn at the old lock until the seat was tried.</summary>
/// <remarks>
/// Followers of that version stand in line for this lock. A turn that ended with the wait would pass to them before the seat could be taken:
/// old leaders would make way for a better new candidate again and again, and only ever for each other.
/// </remarks>
internal sealed class OldLockTurn(NpgsqlConnection connection)
{
    // A process that freezes in its turn loses the session, and the lock with it.
    private const string Wait = """
        SELECT pg_advisory_lock_shared($1)::text, set_config('idle_session_timeout', $3, false) FROM set_config('lock_timeout', $4, true)
        WHERE EXISTS (SELECT FROM election_terms WHERE election = $2 AND lock_key = $1 AND token <> released_token)
        """;

    // It may have been granted in the moment in which the time ran out.
    private const string GiveUp = """
        SELECT pg_advisory_unlock_shared($1) FROM pg_locks
        WHERE pid = pg_backend_pid() AND locktype = 'advisory' AND objsubid = 1 AND (classid::bigint << 32 | objid::bigint) = $1
        """;

    // Locks stack: a seat that was taken meanwhile holds this one a second time, and has set its own limit.
    private const string End = "SELECT pg_advisory_unlock_shared($1), CASE WHEN NOT $2 THEN set_config('idle_session_timeout', '0', false) END";

    private long? _kept;

    /// <inheritdoc cref="ISeatSession.WaitAsync"/>
    public async Task<bool> WaitAsync(long oldKey, Candidacy who, CancellationToken cancellationToken)
    {
        var turn = Sql.Milliseconds(Prospect.TurnOf(who.LeaseDuration));
        await using var batch = connection.Batch([Sql.Of(Wait, oldKey, who.Election, turn, Sql.Milliseconds(WaitStatement.Longest))]);
        batch.Timeout = Sql.Seconds(WaitStatement.Longest * 1.5);
        try
        {
            _kept = await batch.ExecuteScalarAsync(cancellationToken) is null ? null : oldKey;
            return true;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            await connection.RunAsync([Sql.Of(GiveUp, oldKey)], cancellationToken);
            return false;
        }
    }

    /// <summary>Lets the next in line have the lock, if a turn is kept. Never twice: that would free the lock of a seat.</summary>
    public async Task EndAsync(bool holdsSeat, CancellationToken cancellationToken)
    {
        if (_kept is not { } oldKey)
            return;
        _kept = null;
        try
        {
            await connection.RunAsync([Sql.Of(End, oldKey, holdsSeat)], cancellationToken);
        }
        catch
        {
            // It would keep older versions out for as long as it lives.
            await connection.CloseAsync();
            throw;
        }
    }
}
