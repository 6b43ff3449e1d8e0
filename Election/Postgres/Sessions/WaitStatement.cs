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
    /// <summary>
    /// The maximum duration of one wait for the lease, because a blocked statement holds back vacuum.
    /// </summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(10);

    private const string Expired = "wait expired";

    // A DO block has neither parameters nor a result, so a setting of its transaction carries both.
    private const string Begin = """
        SELECT set_config('lock_timeout', $3, true), set_config('aspire_election.wait', CASE
            WHEN cardinality($2::text[]) = (SELECT count(*) FROM election_terms
                WHERE election = ANY ($2) AND lock_key = $1 AND token <> released_token)
            THEN $1::text ELSE '' END, true)
        """;

    // The lock is shared, so that all waiters wake together. It ends with the transaction, so it needs no release.
    private const string Lock =
        "pg_advisory_xact_lock_shared(nullif(current_setting('aspire_election.wait'), '')::bigint)";

    // The server would log an unhandled timeout as an error.
    private const string QuietLock = $"""
        DO $$ BEGIN PERFORM {Lock};
        EXCEPTION WHEN lock_not_available THEN PERFORM set_config('aspire_election.wait', '{Expired}', true); END $$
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
            new(_mayUsePlpgsql ? QuietLock : $"SELECT {Lock}::text"),
            new(End),
        ];
        wait[0].AppendErrorBarrier = false;
        wait[1].AppendErrorBarrier = false;
        var self = GetPendingHeartbeat(waiting);
        _piggybackFailed = false;
        var commands = self is null
            ? wait
            : [.. PostgresMembership.CreateCommandsBeforeWait(self), LeaseQuery.Create([self.Election]), .. wait];
        // The wait has its own transaction, so that no row stays locked during it.
        await using var batch = connection.Batch(commands, separateTransactions: true);
        batch.Timeout = Sql.Seconds(limit + MaxDuration / 2);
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
            leases.ForEach(observation.Report);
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
