using System.Transactions;
using AspireElection.Fencing;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

public sealed class PostgresContextFenceTests(PostgresServer postgres)
    : ContextFenceTests, IClassFixture<PostgresServer>
{
    public override async ValueTask DisposeAsync() =>
        await postgres.QueryAsync("DROP TABLE IF EXISTS \"Orders\", election_fence, ops.fences");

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
    public async Task A_leader_that_stalls_inside_a_transaction_blocks_its_successor_only_for_the_idle_timeout()
    {
        await SaveAsync(Old, 1);
        await using var db = CreateContext(retries: true);
        var options = new SqlFenceOptions { IdleTimeout = TimeSpan.FromSeconds(1) };

        await Assert.ThrowsAsync<StaleTermException>(() => db.Database.ExecuteFencedAsync(Old, options, async token =>
        {
            await db.Orders.ExecuteDeleteAsync(token);
            // The successor is another process, so it is outside this strategy.
            await AspireElection.Stores.Sql.IsolatedTask.Start(() => Task.WhenAny(SaveAsync(New, 2))).Unwrap();
        }));

        Assert.Equal("1 2", await ReadAsync());
    }

    [Fact]
    public async Task The_strategy_of_Npgsql_retries_after_the_server_has_ended_the_session()
    {
        await SaveAsync(Old, 1);
        await using var db = new ShopContext(ShopHost.AllowManyProviders(new DbContextOptionsBuilder())
            .UseNpgsql(postgres.ConnectionString, npgsql => npgsql.EnableRetryOnFailure()).Options);
        var attempts = 0;

        await db.Database.ExecuteFencedAsync(Old, async token =>
        {
            await db.Orders.ExecuteUpdateAsync(set => set.SetProperty(o => o.Quantity, o => o.Quantity + 1), token);
            var session = ((Npgsql.NpgsqlConnection)db.Database.GetDbConnection()).ProcessID;
            if (++attempts == 1)
                await postgres.QueryAsync($"SELECT pg_terminate_backend({session}, 20000)");
        });

        Assert.Equal((2, "2"), (attempts, await ReadAsync()));
    }

    private protected override Task EndTransactionAsync(DbContext db) =>
        Assert.ThrowsAsync<Npgsql.PostgresException>(() => db.Database.ExecuteSqlRawAsync("SELECT 1 / 0"));

    private protected override void Configure(
        DbContextOptionsBuilder options, Func<ExecutionStrategyDependencies, IExecutionStrategy> strategy) =>
        options.UseNpgsql(postgres.ConnectionString, npgsql => npgsql.ExecutionStrategy(strategy));
}
