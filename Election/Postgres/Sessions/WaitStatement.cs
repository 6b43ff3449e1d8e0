using System.Data;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Waits inside the server for a lease holder's advisory lock to be released. If only one follower is waiting, its
/// heartbeat and its lease query are sent in the same batch, so an idle follower needs no other round trip.
/// </summary>
internal sealed class WaitStatement(
    NpgsqlConnection connection,
    TimeSpan limit,
    PiggybackedHeartbeats piggybacked,
    PostgresObservation observation,
    TimeProvider clock)
{
    /// <summary>The maximum duration of one wait for the lease, after which the follower checks it again.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(10);

    private const string Expired = "wait expired";

    // A DO block has neither parameters nor a result, so settings of the session carry both across its commits.
    private const string Begin = """
        SELECT set_config('lock_timeout', $3, true), set_config('aspire_election.wait_ms', $3, false),
            set_config('aspire_election.wait', CASE
                WHEN cardinality($2::text[]) = (SELECT count(*) FROM election_terms
                    WHERE election = ANY ($2) AND lock_key = $1 AND token <> released_token)
                THEN $1::text ELSE '' END, false)
        """;

    // Null unless Begin has just stored a key.
    private const string Holder = "substring(current_setting('aspire_election.wait', true) FROM '^-?[0-9]+$')::bigint";

    // The lock is shared, so that all waiters wake together. It ends with the transaction, so it needs no release.
    private const string UnslicedLock = $"SELECT pg_advisory_xact_lock_shared({Holder})::text";

    // CREATE INDEX CONCURRENTLY and vacuum wait for every older snapshot, so each slice of 400 ms has its own
    // transaction. The block also catches the timeouts, which the server would log as errors.
    private const string SlicedLock = $"""
        DO $$
        DECLARE
            holder bigint := {Holder};
            remaining int := current_setting('aspire_election.wait_ms', true);
            slice int;
        BEGIN
            PERFORM set_config('aspire_election.wait', '', false);
            WHILE remaining > 0 LOOP
                slice := least(remaining, 400);
                BEGIN
                    PERFORM set_config('lock_timeout', slice::text, true);
                    PERFORM pg_advisory_xact_lock_shared(holder);
                    RETURN;
                EXCEPTION WHEN lock_not_available THEN
                    remaining := remaining - slice;
                END;
                COMMIT;
            END LOOP;
            PERFORM set_config('aspire_election.wait', '{Expired}', false);
        END $$
        """;

    private const string End = "SELECT current_setting('aspire_election.wait')";

    private bool _piggybackFailed;
    private bool _mayUsePlpgsql = true;

    /// <summary>How long one statement waits for the lease holder's lock.</summary>
    public TimeSpan Limit => limit;

    /// <inheritdoc cref="ILeaseSession.WaitAsync"/>
    public async Task<bool> RunAsync(long holder, IReadOnlyList<Candidacy> waiting, CancellationToken cancellationToken)
    {
        NpgsqlBatchCommand[] wait =
        [
            Sql.Command(Begin, holder, waiting.Column(c => c.Election), Sql.Milliseconds(limit)),
            new(_mayUsePlpgsql ? SlicedLock : UnslicedLock),
            new(End),
        ];
        // A block can commit only if it is alone in its transaction. The unsliced wait needs the timeout of Begin.
        wait[0].AppendErrorBarrier = _mayUsePlpgsql;
        wait[1].AppendErrorBarrier = _mayUsePlpgsql;
        var self = GetPendingHeartbeat(waiting);
        _piggybackFailed = false;
        var commands = self is null
            ? wait
            : [.. PostgresMembership.CreateCommandsBeforeWait(self), LeaseQuery.Create([self.Election]), .. wait];
        // The wait has its own transaction, so that no row stays locked during it.
        await using var batch = connection.Batch(commands, separateTransactions: true);
        batch.Timeout = Sql.Seconds(limit + MaxDuration / 2);
        var sentAt = clock.GetTimestamp();
        try
        {
            await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
            if (self is null)
                return !await HasExpiredAsync(reader, cancellationToken);

            var members = await reader.ReadRowsAsync(PostgresMembership.Read, cancellationToken);
            if (batch.BatchCommands[0].RecordsAffected > 0)
                piggybacked.RecordResponse(self, members.Ranked());

            await reader.NextResultAsync(cancellationToken);
            var leases = await reader.ReadRowsAsync(row => LeaseQuery.Read(row, clock), cancellationToken);
            leases.ForEach(lease => observation.Report(lease, sentAt));
            return !await HasExpiredAsync(reader, cancellationToken);
        }
        catch (PostgresException exception)
            when (exception.SqlState == PostgresErrorCodes.LockNotAvailable && wait.Contains(exception.BatchCommand))
        {
            return false;
        }
        catch (PostgresException exception) when (_mayUsePlpgsql && IsPlpgsqlUnavailable(exception, wait[1]))
        {
            _mayUsePlpgsql = false;
            return true;
        }
        catch (NpgsqlException) when (self is not null && connection.State == ConnectionState.Open)
        {
            // The heartbeat or lease query that was sent with the wait failed, and the holder's session may still have
            // ended. Returning true makes the caller check the lease, and the next wait statement is sent alone.
            _piggybackFailed = true;
            return true;
        }
    }

    /// <summary>Returns the member whose heartbeat is to be sent with the wait, or null.</summary>
    private Member? GetPendingHeartbeat(IReadOnlyList<Candidacy> waiting)
    {
        if (_piggybackFailed || waiting.Count != 1)
            return null;

        // With a lease duration under 10 s, the wait statements are too far apart to carry the member's heartbeats.
        if (waiting[0].LeaseDuration < MaxDuration)
            return null;

        return piggybacked.GetPending(waiting[0]);
    }

    private static bool IsPlpgsqlUnavailable(PostgresException exception, NpgsqlBatchCommand block) =>
        exception.BatchCommand == block &&
        exception.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.UndefinedObject;

    /// <summary>Skips to the last result, which is that of <see cref="End"/>.</summary>
    private static async Task<bool> HasExpiredAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var hasExpired = false;
        while (await reader.NextResultAsync(cancellationToken))
            hasExpired = await reader.ReadAsync(cancellationToken) && reader.GetValue(0) is Expired;
        return hasExpired;
    }
}
