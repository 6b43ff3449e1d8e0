using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Queries the holders of leases. A term is active while its backend holds the lock, and then until it is vacated or
/// its last renewal expires.
/// </summary>
internal static class LeaseQuery
{
    private const string Text = $"""
        SELECT election, token, node_id, incarnation, address, since, lease_ms, released_token = token AS released,
            (backend_pid, lock_key) IN (
                SELECT pid, classid::bigint << 32 | objid::bigint FROM pg_locks
                    WHERE locktype = 'advisory' AND granted AND objsubid = 1
                AND database = (SELECT oid FROM pg_database WHERE datname = current_database())) IS TRUE AS held,
            {RenewalRecords.Now}, CASE WHEN backend_pid <> 0 THEN {RenewalRecords.Last} END AS renewed_us
        FROM unnest($1::text[]) AS e (election) LEFT JOIN election_terms t USING (election)
        """;

    public static NpgsqlBatchCommand Create(IEnumerable<string> elections) =>
        Sql.Command(Text, elections.Column(e => e));

    public static LeaseSnapshot Read(NpgsqlDataReader row, TimeProvider clock)
    {
        var election = row.GetString(0);
        var now = row.GetInt64(9);
        if (row.IsDBNull(1))
            return new LeaseSnapshot(election, new Sighting(null, clock.GetTimestamp()), null, now);

        var leaseDuration = TimeSpan.FromMilliseconds(row.GetInt64(6));
        var isReleased = row.GetBoolean(7);
        // A session that holds the lock can renew at any time, so assume that the whole lease duration remains.
        var remaining = row.GetBoolean(8) ? leaseDuration : GetRemaining(leaseDuration, now - (row[10] as long?));
        var leader = remaining > TimeSpan.Zero && !isReleased ? ReadLeader(row) : null;
        var sighting = new Sighting(leader, clock.After(leader is null ? TimeSpan.Zero : remaining), isReleased);
        return new LeaseSnapshot(election, sighting, leaseDuration, now);
    }

    /// <summary>A renewal appears to lie in the future if the server's clock has stepped back.</summary>
    private static TimeSpan GetRemaining(TimeSpan leaseDuration, long? microsecondsSinceRenewal) =>
        microsecondsSinceRenewal is { } age and >= 0 ? leaseDuration - TimeSpan.FromMicroseconds(age) : TimeSpan.Zero;

    private static Leader ReadLeader(NpgsqlDataReader row) => new(
        row.GetString(2), row.GetString(3), row[4] as string, row.GetInt64(1), row.GetFieldValue<DateTimeOffset>(5));
}
