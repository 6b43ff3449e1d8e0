namespace AspireElection.Stores.Sql;

// The statements that begin a fenced transaction in one round trip. None waits for an older term, which may be frozen.
internal sealed partial class PostgreSqlDialect
{
    /// <summary>What <see cref="TryAdvanceFence"/> returns.</summary>
    public const string Fenced = "fenced";

    /// <summary>A setting of the transaction, by which later statements know that it holds the fence.</summary>
    private const string FencedSetting = "aspire_election.state";

    private const string IsFenced = $"current_setting('{FencedSetting}', true) = '{Fenced}'";

    /// <summary>
    /// Like <see cref="Dialect.AdvanceFence"/>, but a term that has not committed yet takes the row only if no other
    /// transaction has locked it. Returns <see cref="Fenced"/> if it has succeeded.
    /// </summary>
    public string TryAdvanceFence(TableName table) =>
        $"{AdvanceFence(table)} AND (token = @p1 OR EXISTS (" +
        $"SELECT FROM {table} WHERE election = @p0 AND token <= @p1 FOR UPDATE SKIP LOCKED)) " +
        $"RETURNING set_config('{FencedSetting}', '{Fenced}', true)";

    /// <summary>
    /// Inserts and prunes records like <see cref="Dialect.RecordCommit"/>, if <see cref="TryAdvanceFence"/> has
    /// succeeded. The five texts are followed by the ticks before which to prune, and the retention in milliseconds.
    /// </summary>
    public string TryRecordCommit(TableName table, int maxPruned) => $"""
        WITH pruned AS (
            DELETE FROM {table} WHERE {IsFenced} AND history_id = @p0
            AND (ticks, record_id) IN ({SelectExpiredCommits(table, maxPruned, "@p9", "@p10")})
            RETURNING ticks),
        recorded AS (
            INSERT INTO {table} ({CommitColumns}) SELECT {RecordValues} WHERE {IsFenced} ON CONFLICT DO NOTHING)
        INSERT INTO {table} AS l ({CommitColumns})
        SELECT {PruningLimitValues("(SELECT coalesce(max(ticks), -1) FROM pruned)")} WHERE {IsFenced}
        ON CONFLICT (history_id, ticks, record_id) DO UPDATE SET pruned_ticks = excluded.pruned_ticks
            WHERE l.pruned_ticks < excluded.pruned_ticks
        """;

    /// <summary>Takes the history, ticks and record ID. Returns the commit ID and the latest pruned ticks.</summary>
    public static string SelectStoredCommit(TableName table) =>
        $"SELECT commit_id, (SELECT pruned_ticks FROM {table} WHERE {IsPruningLimit}) FROM {table} WHERE {IsRecord}";
}
