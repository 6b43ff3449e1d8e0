using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The ledger (the fenced key-value state of an election) in PostgreSQL. Its fence row is separate from the one that a
/// fenced transaction locks for the length of a migration, because the same leader records its progress meanwhile.
/// </summary>
internal sealed class PostgresLedger(PooledStatements pool) : ILedger
{
    private const string UnlessOlderTerm = """
        ON CONFLICT (election) DO UPDATE
            SET token = excluded.token, node_id = excluded.node_id, incarnation = excluded.incarnation
            WHERE f.token < excluded.token
            OR (f.token, f.node_id, f.incarnation) = (excluded.token, excluded.node_id, excluded.incarnation)
        """;

    private const string UnlessOvertaken = """
        ON CONFLICT (election) DO UPDATE SET token = excluded.token, node_id = excluded.node_id
            WHERE s.node_id <> excluded.node_id OR s.token <= excluded.token
        """;

    // A write is rejected if a newer term has written, or if a newer term was granted but has not written yet.
    private const string Fence = $"""
        WITH fence AS (
            INSERT INTO election_ledger_fence AS f (election, token, node_id, incarnation)
            SELECT $1, $2, $3, $4 WHERE NOT EXISTS (
                SELECT FROM election_terms t WHERE t.election = $1
                AND (t.token > $2 OR (t.token = $2 AND (t.node_id, t.incarnation) <> ($3, $4))))
            {UnlessOlderTerm}
            RETURNING 1)
        """;

    // The fence table also has a row "election/key" for each key, with the stamp of its last write. No election has a
    // slash in its name.
    private const string Stamp = Fence + $"""
        , stamped AS (
            INSERT INTO election_ledger_fence AS s (election, token, node_id, incarnation)
            SELECT $1 || '/' || $5, $6, $7, '' FROM fence
            {UnlessOvertaken}
            RETURNING 1)
        """;

    private const string Write = Stamp + """
        , written AS (
            INSERT INTO election_ledger (election, key, value, token) SELECT $1, $5, $8, $2 FROM stamped
            ON CONFLICT (election, key) DO UPDATE SET value = excluded.value, token = excluded.token)
        """ + CommitDurably;

    // This is Write for many rows. All nodes lock the fence rows in the same order, and before any other row.
    private const string WriteGroup = $"""
        WITH writes AS (
            SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7, $8)
                AS w (election, token, node_id, incarnation, key, sequence, writer, value)),
        fence AS (
            INSERT INTO election_ledger_fence AS f (election, token, node_id, incarnation)
            SELECT DISTINCT election, token, node_id, incarnation FROM writes w WHERE NOT coalesce((
                SELECT t.token > w.token
                    OR (t.token = w.token AND (t.node_id, t.incarnation) <> (w.node_id, w.incarnation))
                FROM election_terms t WHERE t.election = w.election), false)
            ORDER BY election
            {UnlessOlderTerm}
            RETURNING election),
        stamped AS (
            INSERT INTO election_ledger_fence AS s (election, token, node_id, incarnation)
            SELECT election || '/' || key, sequence, writer, '' FROM writes
            WHERE election = ANY (ARRAY(SELECT election FROM fence))
            {UnlessOvertaken}
            RETURNING election),
        written AS (
            INSERT INTO election_ledger (election, key, value, token)
            SELECT election, key, value, token FROM writes
            WHERE election || '/' || key = ANY (ARRAY(SELECT election FROM stamped))
            ON CONFLICT (election, key) DO UPDATE SET value = excluded.value, token = excluded.token)
        SELECT election, {Durably} FROM fence
        """;

    // An earlier write may commit while this statement waits for the stamp's row, and only a later statement sees its
    // value. The stamp, which is locked by then, shows whether the deletion is neither stale nor overtaken.
    private const string Delete = """
        DELETE FROM election_ledger WHERE election = $1 AND key = $2 AND EXISTS (
            SELECT FROM election_ledger_fence WHERE election = $1 || '/' || $2 AND token = $3 AND node_id = $4)
        """;

    private const string Append = Fence + """
        , written AS (
            INSERT INTO election_log (election, log, entry, token) SELECT $1, $5, $6, $2 FROM fence)
        """ + CommitDurably;

    private const string Durably =
        "CASE WHEN current_setting('synchronous_commit') = 'off' " +
        "THEN set_config('synchronous_commit', 'local', true) END";

    private const string CommitDurably = $" SELECT count(*), {Durably} FROM fence";

    // This waits for a write of the previous term that began before the grant. It does not wait for a standby, whose
    // outage must not prevent reads.
    private const string FenceOnly =
        Fence + " SELECT count(*), set_config('synchronous_commit', 'local', true) FROM fence";

    // The log is trimmed by a separate statement in the same transaction, because only a new snapshot includes the
    // appended log entry.
    private const string Trim = """
        DELETE FROM election_log WHERE election = $1 AND log = $2 AND position <= (
            SELECT position FROM election_log WHERE election = $1 AND log = $2 ORDER BY position DESC OFFSET $3 LIMIT 1)
        """;

    private const string Read = "SELECT key, value FROM election_ledger WHERE election = $1 AND starts_with(key, $2)";
    private const string ReadValue = "SELECT value FROM election_ledger WHERE election = $1 AND key = $2";
    private const string ReadValues =
        "SELECT election, key, value FROM election_ledger WHERE election = ANY($1) AND key = ANY($2)";
    private const string ReadLog = "SELECT entry FROM election_log WHERE election = $1 AND log = $2 ORDER BY position";

    private const int MaxGroupSize = 64;

    private WriteBatcher? _groups;

    public async ValueTask<IReadOnlyDictionary<string, string>> ReadAsync(
        string election, string prefix, CancellationToken cancellationToken) =>
        (await pool.QueryAsync(
            () => [Sql.Command(Read, election, Escape(prefix))],
            row => (Unescape(row.GetString(0)), Unescape(row.GetString(1))),
            cancellationToken))
            .ToDictionary();

    public async ValueTask<string?> ReadValueAsync(string election, string key, CancellationToken cancellationToken) =>
        (await pool.QueryAsync(
            () => [Sql.Command(ReadValue, election, Escape(key))],
            row => Unescape(row.GetString(0)),
            cancellationToken))
            .SingleOrDefault();

    public async Task<Dictionary<string, string>[]> ReadValuesAsync(
        string[] elections, string[] keys, CancellationToken cancellationToken)
    {
        var rows = await pool.QueryAsync(
            () => [Sql.Command(ReadValues, elections, Array.ConvertAll(keys, Escape))],
            row => (Election: row.GetString(0), Entry: (Unescape(row.GetString(1)), Unescape(row.GetString(2)))),
            cancellationToken);
        var entries = rows.ToLookup(row => row.Election, row => row.Entry);
        return Array.ConvertAll(elections, election => entries[election].ToDictionary());
    }

    public ValueTask WriteAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        var stamp = WriteStamp.Next(term);
        return RunFencedAsync(
            term,
            () => [Sql.ForTerm(term, Write, Escape(key), stamp.Sequence, stamp.Writer, Escape(value))],
            cancellationToken);
    }

    /// <summary>Busy partitions share the round trip, the planning and the commit of their writes.</summary>
    public ValueTask WriteGroupedAsync(Term term, string key, string value, CancellationToken cancellationToken)
    {
        var groups = LazyInitializer.EnsureInitialized(ref _groups, () => new(WriteGroupAsync) { CanJoin = CanJoin });
        return new(groups.WriteAsync(LedgerWrite.Set(term, key, value), cancellationToken));
    }

    public ValueTask DeleteAsync(Term term, string key, CancellationToken cancellationToken)
    {
        var stamp = WriteStamp.Next(term);
        key = Escape(key);
        return RunFencedAsync(
            term,
            () =>
            [
                Sql.ForTerm(term, Stamp + CommitDurably, key, stamp.Sequence, stamp.Writer),
                Sql.Command(Delete, term.Election, key, stamp.Sequence, stamp.Writer),
            ],
            cancellationToken);
    }

    public Task WriteFenceAsync(Term term) =>
        RunFencedAsync(term, () => [Sql.ForTerm(term, FenceOnly)], CancellationToken.None).AsTask();

    public ValueTask AppendAsync(Term term, string log, string entry, int keep, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(keep);
        (log, entry) = (Escape(log), Escape(entry));
        return RunFencedAsync(
            term,
            () => [Sql.ForTerm(term, Append, log, entry), Sql.Command(Trim, term.Election, log, (long)keep)],
            cancellationToken);
    }

    public async ValueTask<IReadOnlyList<string>> ReadLogAsync(
        string election, string log, CancellationToken cancellationToken) =>
        await pool.QueryAsync(
            () => [Sql.Command(ReadLog, election, Escape(log))], row => Unescape(row.GetString(0)), cancellationToken);

    /// <summary>
    /// PostgreSQL rejects NUL in text. The escape character is the noncharacter U+FFFF, so ordinary text is stored as
    /// it is, and a prefix remains a prefix.
    /// </summary>
    private static string Escape(string text) =>
        text.Replace("\uFFFF", "\uFFFF1", StringComparison.Ordinal).Replace("\0", "\uFFFF0", StringComparison.Ordinal);

    private static string Unescape(string text) =>
        text.Replace("\uFFFF0", "\0", StringComparison.Ordinal).Replace("\uFFFF1", "\uFFFF", StringComparison.Ordinal);

    /// <summary>One statement cannot change a row twice.</summary>
    private static bool CanJoin(IReadOnlyList<LedgerWrite> group, LedgerWrite write) =>
        group.Count < MaxGroupSize && !group.Any(other =>
            other.Term.Election == write.Term.Election && (other.Target == write.Target || other.Term != write.Term));

    private async Task WriteGroupAsync(IReadOnlyList<LedgerWrite> writes, CancellationToken cancellationToken)
    {
        var stamps = writes.Select(write => WriteStamp.Next(write.Term)).ToList();
        object[] columns =
        [
            writes.Column(write => write.Term.Election),
            writes.Column(write => write.Term.Token),
            writes.Column(write => write.Term.Candidate.NodeId),
            writes.Column(write => write.Term.Candidate.Incarnation),
            writes.Column(write => Escape(write.Target.Name)),
            stamps.Column(stamp => stamp.Sequence),
            stamps.Column(stamp => stamp.Writer),
            writes.Column(write => Escape(write.Value)),
        ];
        var accepted =
            await pool.QueryAsync(() => [Sql.Command(WriteGroup, columns)], row => row.GetString(0), cancellationToken);
        foreach (var stale in writes.Where(write => !accepted.Contains(write.Term.Election)))
            stale.Outcome.TrySetException(new StaleTermException(stale.Term));
    }

    private async ValueTask RunFencedAsync(
        Term term, Func<NpgsqlBatchCommand[]> statements, CancellationToken cancellationToken)
    {
        if (await pool.QueryAsync(statements, row => row.GetInt64(0), cancellationToken) is not [1])
            throw new StaleTermException(term);
    }
}
