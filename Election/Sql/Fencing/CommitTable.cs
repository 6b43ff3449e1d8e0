using System.Data.Common;
using System.Globalization;
using System.Text;
using AspireElection.Stores;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>The table that records which occurrences a job has committed to a database.</summary>
/// <remarks>The lock on the election's fence row guards the rows of its histories too.</remarks>
internal sealed class CommitTable
{
    /// <summary>A transaction adds one record, so a backlog shrinks without delaying any of them.</summary>
    private const int MaxPruned = 32;

    /// <summary>PostgreSQL would truncate a longer name, possibly to that of the fence table.</summary>
    private const int MaxPrefixLength = 55;

    private readonly DbConnection _connection;
    private readonly FenceTable _fence;
    private readonly Dialect _dialect;
    private List<object[]> _expired = [];

    public CommitTable(DbConnection connection, FenceTable fence)
    {
        _connection = connection;
        _fence = fence;
        _dialect = fence.Dialect;
        var name = fence.Name.Table == SqlFenceOptions.DefaultTable ? "election" : fence.Name.Table;
        if (name.Length > MaxPrefixLength)
            throw new ArgumentException($"Fence.Table is '{name}'; allowed: up to {MaxPrefixLength} characters");

        Name = _dialect.Name(fence.Name.Schema, $"{name}_commits");
    }

    public TableName Name { get; }

    /// <summary>
    /// Creates this table and the fence's if they are missing, and finds the records to prune, in one round trip if
    /// both exist. Call it before the transaction begins.
    /// </summary>
    public async Task PrepareAsync(CommitKey key, TimeSpan retention, CancellationToken cancellationToken)
    {
        // Pruning the current occurrence would refuse the run's remaining transactions.
        var before = retention == Timeout.InfiniteTimeSpan ? Dialect.NoTicks : key.Ticks;
        var sql = $"{_dialect.CountTables(_fence.Name)}; {_dialect.SelectExpiredCommits(Name, MaxPruned)}";
        try
        {
            object[] values = [key.HistoryId, before, (long)retention.TotalMilliseconds];
            var rows = await QueryAsync(null, sql, values, cancellationToken);
            _expired = rows[1..];
            if (ToNumber(rows[0][0]) > 0)
                return;
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.MissingTable)
        {
            await CreateAsync(cancellationToken);
        }

        await _fence.EnsureCreatedAsync(cancellationToken);
    }

    /// <summary>Inserts a record unless it exists, and prunes expired ones, in one round trip.</summary>
    /// <param name="transaction">A transaction that holds the fence.</param>
    /// <param name="key">The record's key.</param>
    /// <param name="commitId">Identifies the transaction.</param>
    /// <param name="texts">The election, job, tenant and name, which are stored only for operators.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public async Task<StoredCommit> RecordAsync(
        DbTransaction transaction, CommitKey key, string commitId, string[] texts, CancellationToken cancellationToken)
    {
        object[] values =
        [
            key.HistoryId, key.Ticks, key.RecordId, commitId,
            .. texts.Append(key.Occurrence).Select(text => _dialect.EncodeContent(ToStorable(text))),
            _expired.Count > 0 ? _expired[^1][0] : Dialect.NoTicks,
            .. _expired.SelectMany(row => row),
        ];
        var sql = _dialect.RecordCommit(Name, _expired.Count);
        var rows = await QueryAsync(transaction, sql, values, cancellationToken);
        return new StoredCommit((string)rows[^2][0], ToNumber(rows[^1][0]));
    }

    /// <summary>Returns the ID of the transaction that has inserted a record, or null if there is none.</summary>
    public async Task<string?> FindCommitIdAsync(
        DbTransaction transaction, CommitKey key, CancellationToken cancellationToken)
    {
        object[] values = [key.HistoryId, key.Ticks, key.RecordId];
        var rows = await QueryAsync(transaction, _dialect.SelectCommitId(Name), values, cancellationToken);
        return rows is [[string commitId]] ? commitId : null;
    }

    private static long ToNumber(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

    /// <summary>PostgreSQL refuses a null character, and its driver an unpaired surrogate.</summary>
    private static string ToStorable(string text) =>
        Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)).Replace('\0', '\uFFFD');

    private async Task CreateAsync(CancellationToken cancellationToken)
    {
        await using var create = _dialect.CreateCommand(_connection, _dialect.CreateCommitTable(Name), []);
        try
        {
            await _dialect.CreateTableAsync(create, cancellationToken);
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.PermissionDenied)
        {
            throw CreateMissingException(exception);
        }
    }

    /// <summary>Returns the rows of all results.</summary>
    private async Task<List<object[]>> QueryAsync(
        DbTransaction? transaction, string sql, object[] values, CancellationToken cancellationToken)
    {
        await using var command = _dialect.CreateCommand(_connection, sql, values);
        command.Transaction = transaction;
        try
        {
            await using var results = await command.ExecuteReaderAsync(cancellationToken);
            List<object[]> rows = [];
            do
            {
                while (await results.ReadAsync(cancellationToken))
                    rows.Add([.. Enumerable.Range(0, results.FieldCount).Select(results.GetValue)]);
            }
            while (await results.NextResultAsync(cancellationToken));
            return rows;
        }
        catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.PermissionDenied)
        {
            throw CreateMissingException(exception);
        }
    }

    private InvalidOperationException CreateMissingException(DbException cause) => new(
        $"The commit table {Name} is not accessible, or is missing and could not be created " +
        $"({UntrustedText.Line(cause.Message)}). Grant the user SELECT, INSERT, UPDATE and DELETE on it, after an " +
        $"administrator has run: {_dialect.CreateCommitTable(Name)}",
        cause);
}

/// <summary>A record as its transaction sees it.</summary>
/// <param name="CommitId">The ID of the transaction that has inserted it.</param>
/// <param name="PrunedTicks">The latest occurrence of its history that has been pruned.</param>
internal sealed record StoredCommit(string CommitId, long PrunedTicks);
