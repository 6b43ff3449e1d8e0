using System.Data.Common;
using AspireElection.Stores.Sql;

namespace AspireElection.Fencing;

/// <summary>
/// Fences a new PostgreSQL transaction and records its commit in one round trip. That succeeds if the tables and the
/// fence row exist, and no older term holds the row.
/// </summary>
internal sealed class PostgresShortcut(FenceTable fence, PostgreSqlDialect dialect, DbConnection connection)
{
    /// <summary>Returns null for another database, and for a connection whose wrapper hides batches.</summary>
    public static PostgresShortcut? For(FenceTable fence) =>
        fence is { Dialect: PostgreSqlDialect dialect, Connection.CanCreateBatch: true }
            ? new(fence, dialect, fence.Connection)
            : null;

    /// <summary>Returns null if a statement has failed, so that the transaction must be rolled back.</summary>
    public async Task<ShortcutResult?> TryFenceAsync(
        DbTransaction transaction, Term term, CommitRecord? record, CancellationToken cancellationToken)
    {
        await using var batch = connection.CreateBatch();
        batch.Transaction = transaction;
        if (fence.LimitIdleTime is { } settings)
            Add(batch, settings, []);

        Add(batch, PostgresFenceHolders.Announce, [term.Election, term.Token, fence.Name.Qualified]);
        Add(batch, dialect.TryAdvanceFence(fence.Name), FenceTable.ValuesOf(term));
        var table = record is null ? null : CommitTable.NameBeside(fence);
        if (record is not null)
        {
            object[] values = [.. record.ListValues(dialect), .. record.Pruning];
            Add(batch, dialect.TryRecordCommit(table!, CommitTable.MaxPruned), values);
            Add(batch, PostgreSqlDialect.SelectStoredCommit(table!), record.Key.ListValues());
        }

        try
        {
            await using var results = await batch.ExecuteReaderAsync(cancellationToken);
            var rows = await results.ReadAllResultsAsync(cancellationToken);
            if (!rows.Exists(row => row is [PostgreSqlDialect.Fenced]))
                return new(IsFenced: false, Stored: null);

            return new(IsFenced: true, table is null ? null : new(table, (string)rows[^1][0], (long)rows[^1][1]));
        }
        catch (DbException exception) when (
            PostgresFenceHolders.IsRefusal(exception) ||
            dialect.Classify(exception) is SqlFailure.MissingTable or SqlFailure.Conflict)
        {
            return null;
        }
    }

    private static void Add(DbBatch batch, string sql, object[] values)
    {
        var command = batch.CreateBatchCommand();
        command.CommandText = PostgreSqlDialect.ToPositional(sql);
        foreach (var value in values)
        {
            var parameter = command.CreateParameter();
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        batch.BatchCommands.Add(command);
    }
}

/// <param name="IsFenced">Whether the transaction holds the fence.</param>
/// <param name="Stored">The record as the transaction sees it, or null if it has none.</param>
internal sealed record ShortcutResult(bool IsFenced, StoredCommit? Stored);
