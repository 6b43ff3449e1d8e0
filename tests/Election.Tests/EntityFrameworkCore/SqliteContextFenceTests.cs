using System.Data.Common;
using System.Transactions;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

[Suite(TestSuite.Slow)]
public sealed class SqliteContextFenceTests : ContextFenceTests
{
    private readonly LockFolder _folder = new();

    public override ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return default;
    }

    [Fact]
    public async Task An_ambient_transaction_is_refused_because_SQLite_ignores_it()
    {
        await using var db = CreateContext();
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesFencedAsync(Old));
        Assert.Contains("SQLite ignores a TransactionScope", error.Message, StringComparison.Ordinal);
    }

    private protected override Task EndTransactionAsync(Func<string, Task> execute) =>
        Assert.ThrowsAnyAsync<DbException>(() => execute("INSERT OR ROLLBACK INTO Orders SELECT * FROM Orders"));

    private protected override void Configure(
        DbContextOptionsBuilder options, Func<ExecutionStrategyDependencies, IExecutionStrategy> strategy) =>
        options.UseSqlite(
            $"Data Source={Path.Combine(_folder.Path, "shop.db")};Pooling=False",
            sqlite => sqlite.ExecutionStrategy(strategy));
}
