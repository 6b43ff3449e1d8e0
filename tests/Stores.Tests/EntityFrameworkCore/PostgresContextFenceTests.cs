using System.Data.Common;
using System.Transactions;
using AspireElection.Fencing;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace AspireElection.Tests.EntityFrameworkCore;

public sealed class PostgresContextFenceTests(PostgresServer postgres)
    : ServerContextFenceTests, IClassFixture<PostgresServer>
{
    public override async ValueTask DisposeAsync() =>
        await postgres.QueryAsync("DROP TABLE IF EXISTS \"Orders\", election_fence, election_commits, ops.fences");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_ambient_transaction_commits_after_a_rollback_to_a_savepoint(bool keepsConnectionOpen)
    {
        await using var db = CreateContext();
        // Npgsql's reset of a reopened connection fails in an aborted transaction, with or without a fence.
        db.Database.SetConnectionString($"{postgres.ConnectionString};No Reset On Close=true");
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await (keepsConnectionOpen ? db.Database.OpenConnectionAsync() : Task.CompletedTask);
            db.Add(new Order { Quantity = 1 });
            await db.SaveChangesFencedAsync(Old);
            await db.Database.ExecuteSqlRawAsync("SAVEPOINT attempt");
            await EndTransactionAsync(sql => db.Database.ExecuteSqlRawAsync(sql));
            await db.Database.ExecuteSqlRawAsync("ROLLBACK TO attempt");
            scope.Complete();
        }

        Assert.Equal("1", await ReadAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_ambient_transaction_keeps_its_idle_timeout_when_a_connection_is_reopened(bool isSameContext)
    {
        await using var db = CreateContext();
        await using var other = CreateContext();
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await db.Database.FenceAsync(Old, new SqlFenceOptions { IdleTimeout = TimeSpan.FromMinutes(7) });

            Assert.Equal("7min", await ReadTimeoutAsync(isSameContext ? db : other));
            Assert.Equal("7min", await ReadTimeoutAsync(isSameContext ? db : other));
        }

        Assert.Equal("0", await ReadTimeoutAsync(db));

        static Task<string> ReadTimeoutAsync(DbContext context) => context.Database
            .SqlQuery<string>($"SELECT current_setting('idle_in_transaction_session_timeout') AS \"Value\"")
            .SingleAsync();
    }

    [Fact]
    public async Task A_pause_beyond_the_idle_timeout_fails_with_the_name_of_the_option()
    {
        await using var db = CreateContext();
        var options = new SqlFenceOptions { IdleTimeout = TimeSpan.FromSeconds(1) };

        var error = await Assert.ThrowsAnyAsync<DbException>(() =>
            db.Database.ExecuteFencedAsync(Old, options, async token =>
            {
                // Another transaction of the same term gets the fence when the server has ended this one.
                await AspireElection.Stores.Sql.IsolatedTask.Start(() => Task.WhenAny(SaveAsync(Old, 2))).Unwrap();
                db.Add(new Order { Quantity = 1 });
                await db.SaveChangesAsync(token);
            }));

        Assert.Contains("SqlFenceOptions.IdleTimeout", error.Message, StringComparison.Ordinal);
        Assert.Equal("2", await ReadAsync());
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

    private protected override Task EndTransactionAsync(Func<string, Task> execute) =>
        Assert.ThrowsAsync<Npgsql.PostgresException>(() => execute("SELECT 1 / 0"));

    private protected override Task EndSessionAsync(DbConnection connection) =>
        postgres.QueryAsync($"SELECT pg_terminate_backend({((Npgsql.NpgsqlConnection)connection).ProcessID}, 20000)");

    private protected override void Configure(
        DbContextOptionsBuilder options, Func<ExecutionStrategyDependencies, IExecutionStrategy> strategy) =>
        options.UseNpgsql(postgres.ConnectionString, npgsql => npgsql.ExecutionStrategy(strategy));
}
