using System.Data.Common;

namespace AspireElection.Fencing;

/// <summary>
/// The IDs of an election's latest retriable transactions, which show whether a commit without a reply was applied.
/// </summary>
/// <remarks>
/// They are kept in a second row of the fence table, so that no other table or permission is needed: <c>token</c>
/// counts the commits, and <c>node_id</c> lists the IDs. The lock on the election's fence row guards this row too.
/// </remarks>
internal sealed class CommitLog
{
    /// <summary>The number of IDs that fit into the narrowest dialect's column of 500 characters.</summary>
    public const int Capacity = 29;

    private const int IdLength = 16;

    private readonly FenceTable _fence;
    private readonly DbTransaction? _transaction;
    private readonly string _key;
    private string[]? _ids;

    private CommitLog(FenceTable fence, DbTransaction? transaction, string election)
    {
        _fence = fence;
        _transaction = transaction;
        // No election has a slash in its name.
        _key = $"{election}/commits";
    }

    /// <summary>The number of recorded commits before the current transaction.</summary>
    public long Count { get; private set; }

    public static string CreateId() => Guid.NewGuid().ToString("N")[^IdLength..];

    public static async Task<CommitLog> ReadAsync(
        FenceTable fence, DbTransaction? transaction, string election, CancellationToken cancellationToken)
    {
        var log = new CommitLog(fence, transaction, election);
        await using var command = log.CreateCommand($"SELECT token, node_id FROM {fence.Name} WHERE election = @p0");
        await using var row = await command.ExecuteReaderAsync(cancellationToken);
        if (await row.ReadAsync(cancellationToken))
            (log.Count, log._ids) = (row.GetInt64(0), row.GetString(1).Split(' '));
        return log;
    }

    /// <summary>Returns whether a transaction has committed, or null if later commits have displaced its ID.</summary>
    /// <param name="id">The transaction's ID.</param>
    /// <param name="countBefore">The <see cref="Count"/> that the transaction read.</param>
    public bool? HasCommitted(string id, long countBefore)
    {
        if (_ids?.Contains(id) == true)
            return true;

        var wouldStillBeListed = Count - countBefore <= Capacity;
        return wouldStillBeListed ? false : null;
    }

    public async Task AppendAsync(string id, CancellationToken cancellationToken)
    {
        if (_ids is null)
        {
            var sql = _fence.Dialect.InsertFenceWithoutLock(_fence.Name) ?? _fence.Dialect.InsertFence(_fence.Name);
            await using var insert = CreateCommand(sql);
            await insert.ExecuteNonQueryAsync(cancellationToken);
        }

        await using var update = CreateCommand(
            $"UPDATE {_fence.Name} SET token = @p1, node_id = @p2 WHERE election = @p0",
            Count + 1,
            string.Join(' ', (_ids ?? []).Prepend(id).Take(Capacity)));
        await update.ExecuteNonQueryAsync(cancellationToken);
    }

    private DbCommand CreateCommand(string sql, params object[] values)
    {
        var command = _fence.Dialect.CreateCommand(_fence.Connection, sql, [_key, .. values]);
        command.Transaction = _transaction;
        return command;
    }
}
