using System.Data.Common;
using System.Globalization;
using AspireElection.Stores;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>The table that records which occurrences a job has committed to a database.</summary>
/// <remarks>The lock on the election's fence row guards the rows of its histories too.</remarks>
internal sealed class CommitTable
{
    /// <summary>A transaction adds one record, so a backlog shrinks without delaying any of them.</summary>
    public const int MaxPruned = 32;

    /// <summary>PostgreSQL would truncate a longer name, possibly to that of the fence table.</summary>
    private const int MaxPrefixLength = 55;

    private readonly DbConnection _connection;
    private readonly FenceTable _fence;
    private readonly Dialect _dialect;
    private List<object[]> _expired = [];

    public CommitTable(FenceTable fence)
    {
        _connection = fence.Connection;
        _fence = fence;
        _dialect = fence.Dialect;
        Name = NameBeside(fence);
    }

    public TableName Name { get; }

    public static TableName NameBeside(FenceTable fence)
    {
        var name = fence.Name.Table == SqlFenceOptions.DefaultTable ? "election" : fence.Name.Table;
        if (name.Length > MaxPrefixLength)
            throw new ArgumentException($"Fence.Table is '{name}'; allowed: up to {MaxPrefixLength} characters");

        return fence.Dialect.Name(fence.Name.Schema, $"{name}_commits");
    }

    /// <summary>
    /// Creates this table and the fence's if they are missing, and finds the records to prune, in one round trip if
    /// both exist. Call it before the transaction begins.
    /// </summary>
    public async Task PrepareAsync(CommitRecord record, CancellationToken cancellationToken)
    {
        var sql = $"{_dialect.CountTables(_fence.Name)}; {_dialect.SelectExpiredCommits(Name, MaxPruned)}";
        try
        {
            object[] values = [record.Key.HistoryId, .. record.Pruning];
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
    /// <param name="record">The record.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public async Task<StoredCommit> RecordAsync(
        DbTransaction transaction, CommitRecord record, CancellationToken cancellationToken)
    {
        object[] values =
        [
            .. record.ListValues(_dialect),
            _expired.Count > 0 ? _expired[^1][0] : Dialect.NoTicks,
            .. _expired.SelectMany(row => row),
        ];
        var sql = _dialect.RecordCommit(Name, _expired.Count);
        var rows = await QueryAsync(transaction, sql, values, cancellationToken);
        return new StoredCommit(Name, (string)rows[^2][0], ToNumber(rows[^1][0]));
    }

    /// <summary>Returns the ID of the transaction that has inserted a record, or null if there is none.</summary>
    public async Task<string?> FindCommitIdAsync(CommitKey key, CancellationToken cancellationToken)
    {
        var rows = await QueryAsync(null, _dialect.SelectCommitId(Name), key.ListValues(), cancellationToken);
        return rows is [[string commitId]] ? commitId : null;
    }

    private static long ToNumber(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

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
            return await results.ReadAllResultsAsync(cancellationToken);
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
/// <param name="Table">The commit table.</param>
/// <param name="CommitId">The ID of the transaction that has inserted it.</param>
/// <param name="PrunedTicks">The latest occurrence of its history that has been pruned.</param>
internal sealed record StoredCommit(TableName Table, string CommitId, long PrunedTicks);
