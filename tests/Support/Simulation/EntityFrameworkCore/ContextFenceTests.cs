using System.Data;
using AspireElection.Fencing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Fenced writes through EF Core. Each subclass provides an empty database for each test.</summary>
public abstract partial class ContextFenceTests : IAsyncLifetime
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
}
