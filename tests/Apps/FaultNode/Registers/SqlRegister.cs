using AspireElection.Fencing;

namespace AspireElection.FaultNodes.Registers;

/// <summary>
/// A fenced test resource that records every accepted write in a table of any SQL database. Its connections bypass the
/// node's proxy, so a node that is partitioned from its store can still attempt to write.
/// </summary>
internal sealed class SqlRegister(SqlLocation database) : IRegister
{
    public const string Table = "fault_register";

    public const string FenceTable = "fault_fence";

    private static readonly SqlFenceOptions Fence = new() { Table = FenceTable, IdleTimeout = TimeSpan.FromSeconds(1) };

    // SQLite's driver blocks the caller while it waits for a lock, which would defeat the job's timeout.
    public Task WriteAsync(Term term, CancellationToken cancellationToken) =>
        Task.Run(() => InsertAsync(term, cancellationToken), cancellationToken);

    private async Task InsertAsync(Term term, CancellationToken cancellationToken)
    {
        await using var connection = database.CreateConnection();
        await using var fenced = await SqlFencedTransaction.BeginAsync(connection, term, Fence, cancellationToken);
        // The transaction already holds the fence, so row numbers are assigned in commit order.
        await using var write = fenced.CreateCommand($"INSERT INTO {Table} (token) VALUES ({term.Token})");
        await write.ExecuteNonQueryAsync(cancellationToken);
        await fenced.CommitAsync(cancellationToken);
    }
}
