using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

// Transactions that the server ends, savepoints, and contexts that share a transaction.
public abstract partial class ContextFenceTests
{
    /// <summary>Makes the server end or abort a transaction, as a deadlock does.</summary>
    /// <param name="execute">Runs a statement in that transaction.</param>
    private protected abstract Task EndTransactionAsync(Func<string, Task> execute);

    public static MatrixTheoryData<string, string> CallsAndLaterWrites => new(
        ["execute", "begin", "begin and commit through the context", "fence"],
        ["update", "save", "fenced save", "without EF Core"]);

    [Theory, MemberData(nameof(CallsAndLaterWrites))]
    public Task A_transaction_that_the_server_has_ended_stores_nothing_and_cannot_commit(string call, string write) =>
        AssertNothingIsStoredAsync(call, write, db => EndTransactionAsync(sql => write == "without EF Core"
            ? ExecuteDirectlyAsync(db, sql)
            : db.Database.ExecuteSqlRawAsync(sql)));

    [Fact]
    public Task A_savepoint_does_not_revive_a_transaction_that_the_server_has_ended() =>
        AssertNothingIsStoredAsync("fence", "update", async db =>
        {
            await EndTransactionAsync(sql => ExecuteDirectlyAsync(db, sql));
            await Task.WhenAny(db.Database.CurrentTransaction!.CreateSavepointAsync("later"));
            await Task.WhenAny(db.Database.CurrentTransaction!.RollbackToSavepointAsync("later"));
        });

    [Fact]
    public async Task A_fenced_save_throws_in_a_transaction_of_the_application_that_the_server_has_ended()
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await EndTransactionAsync(sql => db.Database.ExecuteSqlRawAsync(sql));

        db.Add(new Order { Quantity = 2 });
        await Assert.ThrowsAnyAsync<Exception>(() => db.SaveChangesFencedAsync(Old));

        Assert.Equal("1", await ReadAsync());
    }

    [Fact]
    public async Task A_fenced_save_can_be_repeated_after_a_rollback_to_a_savepoint_of_the_application()
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await transaction.CreateSavepointAsync("attempt");
        db.Add(new Order { Quantity = 2 });
        await db.SaveChangesFencedAsync(Old);
        await transaction.RollbackToSavepointAsync("attempt");
        db.ChangeTracker.Clear();

        db.Add(new Order { Quantity = 3 });
        await db.SaveChangesFencedAsync(Old);
        await transaction.CommitAsync();

        Assert.Equal("1 3", await ReadAsync());
    }

    [Theory]
    [InlineData(true, "1 3")]
    [InlineData(false, "1 2 3")]
    public async Task A_transaction_commits_after_it_has_left_a_savepoint_from_before_its_first_fence(
        bool rollsBack, string expected)
    {
        await SaveAsync(Old with { Election = "other" }, 1);
        await using var db = CreateContext();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await transaction.CreateSavepointAsync("attempt");
        db.Add(new Order { Quantity = 2 });
        await db.SaveChangesFencedAsync(Old);

        await (rollsBack
            ? transaction.RollbackToSavepointAsync("attempt")
            : transaction.ReleaseSavepointAsync("attempt"));
        db.ChangeTracker.Clear();
        db.Add(new Order { Quantity = 3 });
        await db.SaveChangesAsync();
        await transaction.CommitAsync();

        Assert.Equal(expected, await ReadAsync());
    }

    [Theory]
    [InlineData(true, true, "1 2 3")]
    [InlineData(true, false, "1")]
    [InlineData(false, true, "1 2 3")]
    [InlineData(false, false, "1")]
    public async Task A_failed_save_leaves_the_transaction_open_and_atomic(bool isOwn, bool commits, string expected)
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext();
        var existing = await db.Orders.AsNoTracking().SingleAsync();
        await using (var transaction =
            await (isOwn ? db.Database.BeginTransactionAsync() : db.Database.BeginFencedTransactionAsync(Old)))
        {
            db.Add(new Order { Quantity = 2 });
            await db.SaveChangesFencedAsync(Old);
            db.Add(existing);
            await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync());
            db.ChangeTracker.Clear();
            db.Add(new Order { Quantity = 3 });
            await db.SaveChangesAsync();
            await (commits ? transaction.CommitAsync() : Task.CompletedTask);
        }

        Assert.Equal(expected, await ReadAsync());
    }

    [Fact]
    public async Task A_context_with_other_options_saves_atomically_in_a_shared_fenced_transaction()
    {
        await SaveAsync(Old, 1);
        await using var first = CreateContext();
        var options = new DbContextOptionsBuilder(CreateOptions(retries: false)).EnableDetailedErrors().Options;
        await using var second = new ShopContext(options);
        await second.Orders.CountAsync();
        await using var transaction = await first.Database.BeginFencedTransactionAsync(Old);
        second.Database.SetDbConnection(first.Database.GetDbConnection());
        await second.Database.UseTransactionAsync(transaction.GetDbTransaction());

        second.Add(new Order { Quantity = 2 });
        await second.SaveChangesAsync();
        await transaction.CommitAsync();

        Assert.Equal("1 2", await ReadAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_second_context_can_share_a_fenced_transaction(bool isBegunWithoutEFCore)
    {
        await SaveAsync(Old, 1);
        await using ShopContext first = CreateContext(), second = CreateContext();
        await first.Database.OpenConnectionAsync();
        var connection = first.Database.GetDbConnection();
        await using var plain = isBegunWithoutEFCore ? await SqlFencedTransaction.BeginAsync(connection, Old) : null;
        await using var own = isBegunWithoutEFCore ? null : await first.Database.BeginFencedTransactionAsync(Old);
        second.Database.SetDbConnection(connection);
        await second.Database.UseTransactionAsync(plain?.Transaction ?? own!.GetDbTransaction());

        second.Add(new Order { Quantity = 2 });
        await second.SaveChangesFencedAsync(Old);
        await (plain?.CommitAsync() ?? own!.CommitAsync());

        Assert.Equal("1 2", await ReadAsync());
        Assert.Equal(2, await first.Orders.ExecuteDeleteAsync());
        Assert.Equal(string.Empty, await ReadAsync());
    }

    /// <summary>Runs a fenced transaction that the server ends, and whose code ignores all errors.</summary>
    private protected async Task AssertNothingIsStoredAsync(string call, string write, Func<DbContext, Task> end)
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext();
        await db.Database.OpenConnectionAsync();
        var hasReachedCommit = false;

        var error = await Record.ExceptionAsync(async () =>
        {
            if (call == "execute")
            {
                await db.Database.ExecuteFencedAsync(Old, _ => IgnoreErrorsAsync());
                return;
            }

            await using var transaction = call == "fence"
                ? await db.Database.BeginTransactionAsync()
                : await db.Database.BeginFencedTransactionAsync(Old);
            await db.Database.FenceAsync(Old);
            await IgnoreErrorsAsync();
            await (call == "begin" ? transaction.CommitAsync() : db.Database.CommitTransactionAsync());
        });

        Assert.Equal("1", await ReadAsync());
        Assert.True(hasReachedCommit, error?.ToString());
        Assert.IsType<InvalidOperationException>(error);
        // The context is usable again.
        Assert.Equal(1, await db.Orders.ExecuteDeleteAsync());
        Assert.Equal(string.Empty, await ReadAsync());

        async Task IgnoreErrorsAsync()
        {
            await db.Orders.ExecuteUpdateAsync(set => set.SetProperty(o => o.Quantity, 2));
            await end(db);
            for (var item = 0; item < 3; item++)
                await Record.ExceptionAsync(WriteAsync);
            hasReachedCommit = true;
        }

        Task WriteAsync()
        {
            db.ChangeTracker.Clear();
            db.Add(new Order { Quantity = 3 });
            var table = db.GetService<ISqlGenerationHelper>().DelimitIdentifier("Orders");
            return write switch
            {
                "update" => db.Orders.ExecuteUpdateAsync(set => set.SetProperty(o => o.Quantity, 3)),
                "save" => db.SaveChangesAsync(),
                "fenced save" => db.SaveChangesFencedAsync(Old),
                _ => ExecuteDirectlyAsync(db, $"DELETE FROM {table}"),
            };
        }
    }
}
