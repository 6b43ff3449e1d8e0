using System.Buffers.Binary;
using System.Security.Cryptography;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Accesses the table <c>election_waiters</c>, which lists the waiting candidates of all processes. A row is valid
/// while the session that wrote it holds the advisory lock (<see cref="LockClass"/>, <c>presence</c>).
/// </summary>
internal static class WaiterRegistry
{
    public static readonly int LockClass =
        BinaryPrimitives.ReadInt32BigEndian(SHA256.HashData("AspireElection presence"u8)) & int.MaxValue;

    /// <summary>Deletes the waiting candidates' rows that were written by sessions that have ended.</summary>
    public static NpgsqlBatchCommand Sweep() => Sql.Command("""
        DELETE FROM election_waiters WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM election_waiters WHERE pg_try_advisory_xact_lock_shared($1, presence)
                FOR UPDATE SKIP LOCKED))
        """, LockClass);

    public static NpgsqlBatchCommand Change(IReadOnlyList<WaiterChange> changes, int presence) => Sql.Command("""
        WITH changed AS (
            SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::int[], $5::bool[])
            AS c (election, node_id, incarnation, priority, waits)),
        gone AS (DELETE FROM election_waiters w USING changed c
            WHERE NOT waits AND (w.election, w.node_id, w.incarnation) = (c.election, c.node_id, c.incarnation))
        INSERT INTO election_waiters (election, node_id, incarnation, priority, backend_pid, presence)
        SELECT election, node_id, incarnation, priority, pg_backend_pid(), $6 FROM changed WHERE waits
        ON CONFLICT (election, node_id, incarnation) DO UPDATE
            SET priority = excluded.priority, backend_pid = excluded.backend_pid, presence = $6
        """, changes.Column(c => c.Candidacy.Election), changes.Column(c => c.Candidacy.Id.NodeId),
        changes.Column(c => c.Candidacy.Id.Incarnation), changes.Column(c => c.Candidacy.Priority),
        changes.Column(c => c.IsWaiting), presence);
}
