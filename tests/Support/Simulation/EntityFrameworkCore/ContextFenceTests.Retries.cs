using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace AspireElection.Tests.EntityFrameworkCore;

// Fenced writes under an execution strategy that retries.
public abstract partial class ContextFenceTests
{
    [Fact]
    public async Task A_stale_term_is_not_retried_even_by_a_strategy_that_retries_every_error()
    {
        await SaveAsync(New, 1);
        await using var db = CreateContext(retries: true);
        db.Add(new Order());

        await Assert.ThrowsAsync<StaleTermException>(() => db.SaveChangesFencedAsync(Old));

        Assert.Equal(1, _faults.Transactions);
        Assert.Equal("1", await ReadAsync());
    }

    [Theory]
    [InlineData(FaultPoint.AfterStatement)]
    [InlineData(FaultPoint.BeforeCommit)]
    [InlineData(FaultPoint.AfterCommit)]
    public async Task A_retried_save_applies_each_change_once(FaultPoint fault)
    {
        await SaveAsync(Old, 1);
        await SaveAsync(Old, 2);
        await using var db = CreateContext(retries: true);
        var existing = await db.Orders.OrderBy(order => order.Id).ToListAsync();
        existing[0].Quantity = 10;
        db.Remove(existing[1]);
        var child = db.Add(new Order { Quantity = 30, Parent = new Order { Quantity = 20 } }).Entity;
        _faults.Next = fault;

        Assert.Equal(4, await db.SaveChangesFencedAsync(Old));

        Assert.Equal(2, _faults.Transactions);
        Assert.Equal("10 20 30", await ReadAsync());
        Assert.False(db.ChangeTracker.HasChanges());
        var stored = await db.Orders.AsNoTracking().Include(order => order.Parent).SingleAsync(o => o.Id == child.Id);
        Assert.Equal((30, 20), (stored.Quantity, stored.Parent!.Quantity));
    }

    [Theory]
    [InlineData(FaultPoint.AfterStatement)]
    [InlineData(FaultPoint.BeforeCommit)]
    [InlineData(FaultPoint.AfterCommit)]
    public async Task A_retried_function_applies_each_change_once(FaultPoint fault)
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext(retries: true);
        _faults.Next = fault;

        var updated = await db.Database.ExecuteFencedAsync(Old, async token =>
        {
            db.Add(new Order { Quantity = 5 });
            (await db.Orders.SingleAsync(token)).Quantity++;
            await db.SaveChangesAsync(token);
            return await db.Orders.ExecuteUpdateAsync(
                set => set.SetProperty(order => order.Quantity, order => order.Quantity + 10), token);
        });

        Assert.Equal((2, "12 15"), (updated, await ReadAsync()));
    }

    [Fact]
    public async Task A_function_that_saved_entities_tracked_before_it_is_not_retried()
    {
        await using var db = CreateContext(retries: true);
        db.Add(new Order());
        _faults.Next = FaultPoint.BeforeCommit;

        await Assert.ThrowsAsync<TimeoutException>(
            () => db.Database.ExecuteFencedAsync(Old, token => db.SaveChangesAsync(token)));

        Assert.Empty(await ReadAsync());
    }

    [Theory]
    [InlineData(FaultPoint.None, "1")]
    [InlineData(FaultPoint.AfterStatement, "1")]
    [InlineData(FaultPoint.AfterCommit, "1")]
    [InlineData(FaultPoint.BeforeCommit, "")]
    public async Task An_override_of_SaveChanges_runs_and_a_lost_change_is_reported(FaultPoint fault, string expected)
    {
        await using var db = new StampingContext(CreateOptions(retries: true));
        db.Add(new Order());
        _faults.Next = fault;

        var error = await Record.ExceptionAsync(() => db.SaveChangesFencedAsync(Old));

        Assert.Equal(expected, await ReadAsync());
        Assert.Equal(expected == "" ? typeof(TimeoutException) : null, error?.GetType());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hook_that_saves_again_does_not_insert_the_rows_twice(bool isInterceptor)
    {
        await using var db = isInterceptor ? CreateContext(new AfterSave(AuditAsync)) : new AuditingContext(Options);
        db.Add(new Order { Quantity = 1 });

        await db.SaveChangesFencedAsync(Old);

        Assert.Equal("1 9", await ReadAsync());
    }

    [Fact]
    public async Task A_save_whose_interceptor_fails_after_the_changes_were_accepted_reports_the_error()
    {
        var calls = 0;
        await using var db =
            CreateContext(new AfterSave(_ => ++calls == 1 ? throw new TimeoutException() : Task.CompletedTask));
        db.Add(new Order());

        await Assert.ThrowsAsync<TimeoutException>(() => db.SaveChangesFencedAsync(Old));

        Assert.Empty(await ReadAsync());
    }

    [Fact]
    public async Task A_function_is_not_retried_with_stale_entities_that_it_loaded_into_a_used_context()
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext(retries: true);
        db.Attach(new Order { Id = 99 });
        _faults.Next = FaultPoint.BeforeCommit;

        await Assert.ThrowsAsync<TimeoutException>(
            () => db.Database.ExecuteFencedAsync(Old, token => db.Orders.SingleAsync(token)));
    }

    [Fact]
    public async Task A_save_that_adds_entities_itself_is_not_retried()
    {
        await using var db = CreateContext(retries: true);
        db.SavingChanges += (_, _) => db.Add(new Order());
        _faults.Next = FaultPoint.BeforeCommit;

        await Assert.ThrowsAsync<TimeoutException>(() => db.SaveChangesFencedAsync(Old));

        Assert.Empty(await ReadAsync());
    }

    [Theory]
    [InlineData(FaultPoint.BeforeCommit, "2")]
    [InlineData(FaultPoint.AfterCommit, "1 2")]
    public async Task A_retry_after_a_failover_is_stale_only_if_the_commit_failed(FaultPoint fault, string rows)
    {
        await using var db = CreateContext(retries: true);
        db.Add(new Order { Quantity = 1 });
        (_faults.Next, _faults.BeforeRetry) = (fault, () => SaveAsync(New, 2));

        var error = await Record.ExceptionAsync(() => db.SaveChangesFencedAsync(Old));

        Assert.Equal(rows, await ReadAsync());
        Assert.Equal(fault == FaultPoint.BeforeCommit ? typeof(StaleTermException) : null, error?.GetType());
    }

    [Theory]
    [InlineData(CommitLog.Capacity - 1, null)]
    [InlineData(CommitLog.Capacity, typeof(InvalidOperationException))]
    public async Task A_commit_is_not_repeated_when_later_ones_displace_its_id(int later, Type? expected)
    {
        await using var db = CreateContext(retries: true);
        db.Add(new Order { Quantity = 1 });
        _faults.Next = FaultPoint.AfterCommit;
        _faults.BeforeRetry = async () =>
        {
            await using var other = CreateContext(retries: true);
            for (var commit = 0; commit < later; commit++)
                await other.SaveChangesFencedAsync(Old);
        };

        Assert.Equal(expected, (await Record.ExceptionAsync(() => db.SaveChangesFencedAsync(Old)))?.GetType());
        Assert.Equal("1", await ReadAsync());
    }

    [Fact]
    public async Task A_fenced_transaction_works_inside_the_strategy_of_the_application()
    {
        await using var db = CreateContext(retries: true);
        db.Add(new Order { Quantity = 1 });
        _faults.Next = FaultPoint.AfterStatement;

        await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginFencedTransactionAsync(Old);
            await db.SaveChangesFencedAsync(Old);
            await transaction.CommitAsync();
        });

        Assert.Equal("1", await ReadAsync());
    }

    private static async Task AuditAsync(DbContext db)
    {
        if (db.Set<Order>().Local.Count > 1)
            return;
        db.Add(new Order { Quantity = 9 });
        await db.SaveChangesAsync();
    }

    private ShopContext CreateContext(AfterSave interceptor) =>
        new(new DbContextOptionsBuilder(Options).AddInterceptors(interceptor).Options);

    private sealed class AfterSave(Func<DbContext, Task> run) : SaveChangesInterceptor
    {
        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default)
        {
            await run(eventData.Context!);
            return result;
        }
    }

    private sealed class AuditingContext(DbContextOptions options) : ShopContext(options)
    {
        public override async Task<int> SaveChangesAsync(
            bool acceptAllChangesOnSuccess, CancellationToken cancellationToken = default)
        {
            var written = await base.SaveChangesAsync(acceptAllChangesOnSuccess, cancellationToken);
            await AuditAsync(this);
            return written;
        }
    }

    private sealed class StampingContext(DbContextOptions options) : ShopContext(options)
    {
        public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default)
        {
            foreach (var order in Orders.Local)
                order.Quantity = 1;
            return base.SaveChangesAsync(cancellationToken);
        }
    }
}
