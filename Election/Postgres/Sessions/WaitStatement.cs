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

    // The wait uses a shared advisory lock, so that all waiters wake together. The lock ends with the transaction, so
    // it needs no release.
    private const string Text = """
        SELECT pg_advisory_xact_lock_shared($1) FROM set_config('lock_timeout', $3, true)
        WHERE cardinality($2::text[]) = (SELECT count(*) FROM election_terms
            WHERE election = ANY ($2) AND lock_key = $1 AND token <> released_token)
        """;

    private bool _piggybackFailed;

    /// <summary>How long one statement waits for the lease holder's lock.</summary>
    public TimeSpan Limit => limit;

    /// <inheritdoc cref="ILeaseSession.WaitAsync"/>
    public async Task<bool> RunAsync(long holder, IReadOnlyList<Candidacy> waiting, CancellationToken cancellationToken)
    {
        var wait = Sql.Command(Text, holder, waiting.Column(c => c.Election), Sql.Milliseconds(limit));
        // With a lease duration under 10 s, the wait statements are too far apart to carry the member's heartbeats.
        var self = !_piggybackFailed && waiting is [var candidacy] && candidacy.LeaseDuration >= MaxDuration
            ? piggybacked.GetPending(candidacy)
            : null;
        _piggybackFailed = false;
        // The statements run in separate transactions, so that no row stays locked during the wait.
        await using var batch = connection.Batch(
            self is null
                ? [wait]
                : [.. PostgresMembership.CreateCommandsBeforeWait(self), LeaseQuery.Create([self.Election]), wait],
            separateTransactions: true);
        batch.Timeout = Sql.Seconds(limit + MaxDuration / 2);
        try
        {
            await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
            if (self is null)
                return true;
            var all = await reader.ReadRowsAsync(PostgresMembership.Read, cancellationToken);
            if (batch.BatchCommands[0].RecordsAffected > 0)
                piggybacked.RecordResponse(self, all.Ranked());
            await reader.NextResultAsync(cancellationToken);
            (await reader.ReadRowsAsync(row => LeaseQuery.Read(row, clock), cancellationToken))
                .ForEach(observation.Report);
            await reader.NextResultAsync(cancellationToken);
            return true;
        }
        catch (PostgresException exception)
            when (exception.SqlState == PostgresErrorCodes.LockNotAvailable && exception.BatchCommand == wait)
        {
            return false;
        }
        catch (NpgsqlException) when (self is not null && connection.State == ConnectionState.Open)
        {
            // The heartbeat or lease query that was sent with the wait failed, and the holder's session may still have
            // ended. Returning true makes the caller check the lease, and the next wait statement is sent alone.
            return _piggybackFailed = true;
        }
    }
}
