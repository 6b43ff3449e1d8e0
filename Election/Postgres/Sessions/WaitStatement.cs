using System.Data;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Waits inside the server for the end of a holder. A single follower sends its heartbeat and its look at the seat along:
/// at rest it needs no other round trip.
/// </summary>
internal sealed class WaitStatement(
    NpgsqlConnection connection, TimeSpan limit, StandingMembers members, PostgresObservation observation, TimeProvider clock)
{
    /// <summary>A waiting statement holds back vacuum, so none waits for longer.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    // Shared, so that all who wait are woken at once; gone with the statement, so that nothing is to be given back.
    private const string Text = """
        SELECT pg_advisory_xact_lock_shared($1) FROM set_config('lock_timeout', $3, true)
        WHERE cardinality($2::text[]) = (SELECT count(*) FROM election_terms WHERE election = ANY ($2) AND lock_key = $1 AND token <> released_token)
        """;

    private bool _alongFailed;

    /// <summary>How long one statement waits.</summary>
    public TimeSpan Limit => limit;

    /// <inheritdoc cref="ISeatSession.WaitAsync"/>
    public async Task<bool> RunAsync(long holder, IReadOnlyList<Candidacy> waiting, CancellationToken cancellationToken)
    {
        var wait = Sql.Of(Text, holder, waiting.Column(c => c.Election), Sql.Milliseconds(limit));
        // With a shorter lease, waits follow each other too slowly for its heartbeats.
        var self = !_alongFailed && waiting is [var one] && one.LeaseDuration >= Longest ? members.Of(one) : null;
        _alongFailed = false;
        // Apart, so that no row is locked during the wait.
        await using var batch = connection.Batch(self is null ? [wait] : [.. PostgresMembership.BeforeWait(self), SeatQuery.Of([self.Election]), wait], apart: true);
        batch.Timeout = Sql.Seconds(limit + Longest / 2);
        try
        {
            await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
            if (self is null)
                return true;
            var all = await reader.RowsAsync(PostgresMembership.Read, cancellationToken);
            if (batch.BatchCommands[0].RecordsAffected > 0)
                members.Heard(self, all.Ranked());
            await reader.NextResultAsync(cancellationToken);
            (await reader.RowsAsync(row => SeatQuery.Read(row, clock), cancellationToken)).ForEach(observation.Told);
            await reader.NextResultAsync(cancellationToken);
            return true;
        }
        catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.LockNotAvailable && exception.BatchCommand == wait)
        {
            return false;
        }
        catch (NpgsqlException) when (self is not null && connection.State == ConnectionState.Open)
        {
            // What went along failed, and the holder may have ended all the same: to be looked at, and then waited for plainly.
            return _alongFailed = true;
        }
    }
}
