using System.Data.Common;
using System.Transactions;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Adds the tests for databases that have sessions and ambient transactions.</summary>
public abstract class ServerContextFenceTests : ContextFenceTests
{
    [Theory, MemberData(nameof(CallsAndLaterWrites))]
    public Task A_transaction_whose_session_has_ended_does_not_continue_on_a_new_one(string call, string write) =>
        AssertNothingIsStoredAsync(call, write, db => EndSessionAsync(db.Database.GetDbConnection()));

    [Theory]
    [InlineData(true, "1 2")]
    [InlineData(false, "")]
    public async Task Fenced_saves_take_part_in_an_ambient_transaction(bool completes, string expected)
    {
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await SaveAsync(New, 1);
            await SaveAsync(New, 2);
            if (completes)
                scope.Complete();
        }

        Assert.Equal(expected, await ReadAsync());
        Assert.Equal(completes, await Record.ExceptionAsync(() => SaveAsync(Old, 3)) is StaleTermException);
    }

    [Fact]
    public async Task A_stale_term_aborts_the_ambient_transaction()
    {
        await SaveAsync(New, 1);
        await using var db = CreateContext();

        await Assert.ThrowsAsync<TransactionAbortedException>(async () =>
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await db.Orders.ExecuteDeleteAsync();
            await Assert.ThrowsAsync<StaleTermException>(() => db.Database.FenceAsync(Old));
            scope.Complete();
        });

        Assert.Equal("1", await ReadAsync());
    }

    [Fact]
    public async Task An_ambient_transaction_that_the_server_has_ended_stores_nothing_and_cannot_commit()
    {
        await SaveAsync(Old, 1);
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        await using (var db = CreateContext())
        {
            await db.Database.FenceAsync(Old);
            await db.Orders.ExecuteUpdateAsync(set => set.SetProperty(o => o.Quantity, 2));
            await EndTransactionAsync(sql => db.Database.ExecuteSqlRawAsync(sql));
            await Task.WhenAny(db.Orders.ExecuteDeleteAsync());
            db.Add(new Order { Quantity = 3 });
            await Task.WhenAny(db.SaveChangesAsync());
        }

        scope.Complete();
        var error = Record.Exception(scope.Dispose);

        Assert.Equal("1", await ReadAsync());
        Assert.NotNull(error);
    }

    /// <summary>Ends the connection's session on the server, as an idle timeout does.</summary>
    private protected abstract Task EndSessionAsync(DbConnection connection);
}
