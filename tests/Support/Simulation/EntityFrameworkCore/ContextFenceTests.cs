using System.Data;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Fenced writes through EF Core. Each subclass provides an empty database for each test.</summary>
public abstract class ContextFenceTests : IAsyncLifetime
{
    private protected static readonly Term Old = new("shop", new CandidateId("old", "1"), 1);
    private protected static readonly Term New = new("shop", new CandidateId("new", "2"), 2);

    private readonly TransientFaults _faults = new();

    private DbContextOptions Options => CreateOptions(retries: true);

    public virtual async ValueTask InitializeAsync()
    {
        await using var db = CreateContext();
        await db.Database.EnsureCreatedAsync();
    }

    public abstract ValueTask DisposeAsync();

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

    [Fact]
    public async Task The_context_can_write_as_soon_as_it_has_committed_a_fenced_transaction()
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext();
        await db.Database.OpenConnectionAsync();
        await using var transaction = await db.Database.BeginFencedTransactionAsync(Old);

        await db.Database.CommitTransactionAsync();

        Assert.Equal(1, await db.Orders.ExecuteDeleteAsync());
    }

    [Theory]
    [InlineData("save")]
    [InlineData("execute")]
    [InlineData("begin")]
    [InlineData("fence")]
    [InlineData("save in a transaction")]
    [InlineData("execute in a transaction")]
    public async Task A_term_writes_until_a_newer_one_has_written(string call)
    {
        await using var db = CreateContext();
        await WriteAsync(Old, 1);
        await WriteAsync(Old, 2);
        await WriteAsync(New, 3);

        Assert.Equal(Old, (await Assert.ThrowsAsync<StaleTermException>(() => WriteAsync(Old, 4))).Term);

        Assert.Equal("1 2 3", await ReadAsync());
        Assert.Null(db.Database.CurrentTransaction);
        Assert.Equal(ConnectionState.Closed, db.Database.GetDbConnection().State);

        async Task WriteAsync(Term term, int quantity)
        {
            db.Add(new Order { Quantity = quantity });
            await using var transaction = call is "save" or "execute" ? null
                : call == "begin" ? await db.Database.BeginFencedTransactionAsync(term)
                : await db.Database.BeginTransactionAsync();
            if (call == "fence")
                await db.Database.FenceAsync(term);
            Assert.Equal(1, await (call.Split(' ')[0] switch
            {
                "save" => db.SaveChangesFencedAsync(term),
                "execute" => db.Database.ExecuteFencedAsync(term, token => db.SaveChangesAsync(token)),
                _ => db.SaveChangesAsync(),
            }));
            await (transaction?.CommitAsync() ?? Task.CompletedTask);
        }
    }

    [Fact]
    public async Task A_caller_that_catches_the_rejection_cannot_commit_its_earlier_writes()
    {
        await SaveAsync(New, 1);
        await using var db = CreateContext();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.Orders.ExecuteDeleteAsync();

        await Assert.ThrowsAsync<StaleTermException>(() => db.SaveChangesFencedAsync(Old));

        await Assert.ThrowsAnyAsync<InvalidOperationException>(() => transaction.CommitAsync());
        Assert.Equal("1", await ReadAsync());
    }

    [Fact]
    public async Task Fencing_without_a_transaction_is_an_error()
    {
        await using var db = CreateContext();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => db.Database.FenceAsync(Old));
        Assert.Contains("has no transaction", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_options_select_the_fence_table()
    {
        await SaveAsync(New, 1);
        await using var db = CreateContext(retries: true);
        var options = new SqlFenceOptions { Schema = "ops", Table = "fences" };
        await db.SaveChangesFencedAsync(Old, options);
        await db.SaveChangesFencedAsync(New, options);
        await Assert.ThrowsAsync<StaleTermException>(() => db.SaveChangesFencedAsync(Old, options));
    }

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

    [Fact]
    public async Task The_next_user_of_a_pooled_context_is_not_fenced()
    {
        await SaveAsync(New, 1);
        var pool = new PooledDbContextFactory<ShopContext>(CreateOptions(retries: true), poolSize: 1);
        var first = await pool.CreateDbContextAsync();
        first.Add(new Order { Quantity = 2 });
        await Assert.ThrowsAsync<StaleTermException>(() => first.SaveChangesFencedAsync(Old));
        await first.DisposeAsync();

        await using var second = await pool.CreateDbContextAsync();
        second.Add(new Order { Quantity = 3 });
        await second.SaveChangesAsync();

        Assert.Same(first, second);
        Assert.Equal("1 3", await ReadAsync());
    }

    private protected abstract void Configure(
        DbContextOptionsBuilder options, Func<ExecutionStrategyDependencies, IExecutionStrategy> strategy);

    private protected ShopContext CreateContext(bool retries = false) => new(CreateOptions(retries));

    private protected async Task SaveAsync(Term term, int quantity)
    {
        await using var db = CreateContext();
        db.Add(new Order { Quantity = quantity });
        await db.SaveChangesFencedAsync(term);
    }

    private protected async Task<string> ReadAsync()
    {
        await using var db = CreateContext();
        return string.Join(' ', await db.Orders.Select(order => order.Quantity).OrderBy(value => value).ToListAsync());
    }

    /// <summary>Runs a statement in the context's transaction, as Dapper does.</summary>
    private protected static async Task ExecuteDirectlyAsync(DbContext db, string sql)
    {
        var connection = db.Database.GetDbConnection();
        if (connection.State != ConnectionState.Open)
            await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.Transaction = db.Database.CurrentTransaction?.GetDbTransaction();
        command.CommandText = sql;
        await command.ExecuteNonQueryAsync();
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

    private static async Task AuditAsync(DbContext db)
    {
        if (db.Set<Order>().Local.Count > 1)
            return;
        db.Add(new Order { Quantity = 9 });
        await db.SaveChangesAsync();
    }

    private ShopContext CreateContext(AfterSave interceptor) =>
        new(new DbContextOptionsBuilder(Options).AddInterceptors(interceptor).Options);

    private DbContextOptions<ShopContext> CreateOptions(bool retries)
    {
        var options = new DbContextOptionsBuilder<ShopContext>();
        Configure(
            ShopHost.AllowManyProviders(options).AddInterceptors(retries ? [_faults] : []),
            dependencies => retries
                ? new TransientFaults.Strategy(dependencies)
                : new NonRetryingExecutionStrategy(dependencies));
        return options.Options;
    }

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
