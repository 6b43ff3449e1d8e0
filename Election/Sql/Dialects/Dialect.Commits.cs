namespace AspireElection.Stores.Sql;

// The statements of the commit table. Inside a transaction, they address rows only by their whole primary key: on
// MySQL, a range would lock the gaps in which other tenants insert, and a plain read would start the snapshot.
internal abstract partial class Dialect
{
    /// <summary>The ticks of a row that is never pruned, and the limit of a history that has not been pruned.</summary>
    public const long NoTicks = -1;

    protected const string CommitColumns =
        "history_id, ticks, record_id, commit_id, committed_at, pruned_ticks, election, job, tenant, name, occurrence";

    protected const string IsRecord = "history_id = @p0 AND ticks = @p1 AND record_id = @p2";

    /// <summary>Each history has one such row, whose <c>pruned_ticks</c> is its latest pruned occurrence.</summary>
    protected const string IsPruningLimit = "history_id = @p0 AND ticks = -1 AND record_id = ''";

    private const int FirstPrunedParameter = 10;

    /// <summary>Makes a query read the current row instead of a snapshot.</summary>
    protected virtual string ReadCurrent => "";

    protected string RecordValues =>
        $"@p0, @p1, @p2, @p3, ({SelectTime}), -1, {OwnerValues}, {Content("@p7")}, {Content("@p8")}";

    private string OwnerValues => $"{Content("@p4")}, {Content("@p5")}, {Content("@p6")}";

    public abstract string CreateCommitTable(TableName table);

    /// <summary>
    /// Takes the history, the ticks before which to search, and the retention in milliseconds. Returns the ticks and
    /// IDs of the oldest records whose commit and occurrence are both older than the retention.
    /// </summary>
    public string SelectExpiredCommits(TableName table, int count) => SelectExpiredCommits(table, count, "@p1", "@p2");

    /// <summary>
    /// Inserts a record unless it exists, prunes others, and returns the record's commit ID and the history's latest
    /// pruned ticks. It takes the history, ticks, record ID and commit ID, five texts for display, the latest ticks to
    /// prune, and then the ticks and ID of each record to prune.
    /// </summary>
    public string RecordCommit(TableName table, int pruned)
    {
        List<string> statements =
        [
            InsertCommit(table, PruningLimitValues("-1"), IsPruningLimit),
            InsertCommit(table, RecordValues, IsRecord),
        ];
        if (pruned > 0)
            statements.Add($"UPDATE {table} SET pruned_ticks = @p9 WHERE {IsPruningLimit} AND pruned_ticks < @p9");

        statements.AddRange(Enumerable.Range(0, pruned).Select(row => FirstPrunedParameter + (2 * row)).Select(first =>
            $"DELETE FROM {table} WHERE history_id = @p0 " +
            $"AND ticks = {ParameterName(first)} AND record_id = {ParameterName(first + 1)}"));
        statements.Add(SelectCommitId(table));
        statements.Add($"SELECT pruned_ticks FROM {table} WHERE {IsPruningLimit}{ReadCurrent}");
        return string.Join("; ", statements);
    }

    /// <summary>Takes the history, ticks and record ID. Returns no row if the record is missing.</summary>
    public string SelectCommitId(TableName table) => $"SELECT commit_id FROM {table} WHERE {IsRecord}{ReadCurrent}";

    /// <summary>Returns the definition of the commit table's columns, given the types of its IDs and texts.</summary>
    protected static string DefineCommitColumns(string id, string text) =>
        $"history_id {id}, ticks bigint NOT NULL, record_id {id}, commit_id {id}, committed_at bigint NOT NULL, " +
        $"pruned_ticks bigint NOT NULL, election {text}, job {text}, tenant {text}, name {text}, " +
        $"occurrence {text}, PRIMARY KEY (history_id, ticks, record_id)";

    protected string SelectExpiredCommits(TableName table, int count, string before, string retention) =>
        $"SELECT ticks, record_id FROM {table} WHERE history_id = @p0 AND ticks >= 0 AND ticks < {before} " +
        $"AND ticks < (({SelectTime}) - {retention}) * 10000 + {DateTime.UnixEpoch.Ticks} " +
        $"AND committed_at < ({SelectTime}) - {retention} ORDER BY ticks {Limit(count)}";

    protected string PruningLimitValues(string prunedTicks) =>
        $"@p0, -1, '', '', 0, {prunedTicks}, {OwnerValues}, '', ''";

    /// <summary>Inserts the values of <see cref="CommitColumns"/>, unless the row with their key exists.</summary>
    protected virtual string InsertCommit(TableName table, string values, string hasKey) =>
        $"INSERT INTO {table} ({CommitColumns}) VALUES ({values}) ON CONFLICT DO NOTHING";

    protected virtual string Limit(int count) => $"LIMIT {count}";
}
