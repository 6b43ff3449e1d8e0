using AspireElection.Timing;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>The observed state of a lease, and the lease duration of its last term if there was one.</summary>
internal sealed record LeaseSnapshot(string Election, Sighting Sighting, TimeSpan? LeaseDuration);

/// <summary>
/// Queries the holders of leases. A term is active only while its backend holds the lock, because the row of a killed
/// leader remains.
/// </summary>
internal static class LeaseQuery
{
    private const string Text = """
        SELECT election, token, node_id, incarnation, address, since, lease_ms, released_token = token AS released,
            (backend_pid, lock_key) IN (
                SELECT pid, classid::bigint << 32 | objid::bigint FROM pg_locks
                    WHERE locktype = 'advisory' AND granted AND objsubid = 1
                AND database = (SELECT oid FROM pg_database WHERE datname = current_database())) IS TRUE AS held
        FROM unnest($1::text[]) AS e (election) LEFT JOIN election_terms USING (election)
        """;

    public static NpgsqlBatchCommand Create(IEnumerable<string> elections) =>
        Sql.Command(Text, elections.Column(e => e));

    public static LeaseSnapshot Read(NpgsqlDataReader row, TimeProvider clock)
    {
        if (row.IsDBNull(1))
            return new LeaseSnapshot(row.GetString(0), new Sighting(null, clock.GetTimestamp()), null);
        var (leaseDuration, released) = (TimeSpan.FromMilliseconds(row.GetInt64(6)), row.GetBoolean(7));
        var leader = row.GetBoolean(8) && !released
            ? new Leader(
                row.GetString(2),
                row.GetString(3),
                row[4] as string,
                row.GetInt64(1),
                row.GetFieldValue<DateTimeOffset>(5))
            : null;
        // Only the server knows the time of the last heartbeat, so assume that the full lease duration remains.
        return new LeaseSnapshot(
            row.GetString(0), new Sighting(leader, clock.After(leaseDuration), released), leaseDuration);
    }
}
