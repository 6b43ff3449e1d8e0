using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// Records that the leaders of terms have stopped, although their sessions did not release the leases. No candidate
/// then waits for those leases to expire. A vacated term has the backend 0. It is not marked as released, because its
/// successor must report a failover.
/// </summary>
internal static class VacateStatement
{
    // A row is usually locked because another node is vacating it too, and waiting for it could deadlock.
    private const string Text = $"""
        WITH vacated AS (
            UPDATE election_terms t SET backend_pid = 0
            FROM unnest($1::text[], $2::bigint[], $3::text[], $4::text[]) AS ended (election, token, node, incarnation)
            WHERE t.ctid = (SELECT ctid FROM election_terms
                WHERE election = ended.election
                    AND (token, node_id, incarnation) = (ended.token, ended.node, ended.incarnation)
                    AND token <> released_token AND backend_pid <> 0
                FOR UPDATE SKIP LOCKED)
            RETURNING t.election)
        SELECT election, pg_notify('{ListeningSession.ReleasedChannel}', election)::text,
            pg_notify('{ListeningSession.ChangedChannel}', election)::text, {Sql.AsynchronousCommit}
        FROM vacated
        """;

    /// <summary>Creates the statement, whose first column has the elections that it has vacated.</summary>
    public static NpgsqlBatchCommand Create(IReadOnlyList<Term> terms) => Sql.Command(
        Text,
        terms.Column(term => term.Election),
        terms.Column(term => term.Token),
        terms.Column(term => term.Candidate.NodeId),
        terms.Column(term => term.Candidate.Incarnation));
}
