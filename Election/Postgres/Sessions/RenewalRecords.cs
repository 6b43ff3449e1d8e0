using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The SQL that records when each session last renewed its leases, so that a candidate waits only for the rest of a
/// lease whose session has ended. Without a record, it waits for the whole lease duration, so deleting one is safe.
/// </summary>
/// <remarks>
/// A record is a row of <c>election_ledger</c> under the empty election name, so it needs no further table or
/// permission. Its key is the session's holder key, and its token is the server's time in microseconds.
/// </remarks>
internal static class RenewalRecords
{
    /// <summary>The start of the transaction, in microseconds. A renewal was sent before it.</summary>
    public const string Now = "(date_part('epoch', now()) * 1e6)::bigint";

    /// <summary>The time of the last renewal of the <c>election_terms</c> row <c>t</c>, or null.</summary>
    public const string Last = "(SELECT token FROM election_ledger WHERE election = '' AND key = t.lock_key::text)";

    /// <summary>Returns a statement that records a renewal if the condition is true.</summary>
    public static string Write(string holder, string condition) => $"""
        INSERT INTO election_ledger (election, key, value, token)
        SELECT '', {holder}::bigint::text, '', {Now} WHERE {condition}
        ON CONFLICT (election, key) DO UPDATE SET token = excluded.token
        """;

    /// <summary>Returns a statement that deletes the records for which the condition is true.</summary>
    public static string Delete(string condition) => $"""
        DELETE FROM election_ledger WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM election_ledger WHERE election = '' AND {condition} FOR UPDATE SKIP LOCKED))
        """;

    /// <summary>Deletes the records that sessions have left behind, and to which no unreleased term refers.</summary>
    public static NpgsqlBatchCommand Sweep() =>
        new(Delete("key NOT IN (SELECT lock_key::text FROM election_terms WHERE token <> released_token)"));
}
