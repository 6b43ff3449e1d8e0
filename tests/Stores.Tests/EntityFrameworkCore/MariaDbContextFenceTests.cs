using AspireElection.Fencing;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Sql;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using MySqlConnector;

namespace AspireElection.Tests.EntityFrameworkCore;

public sealed class MariaDbContextFenceTests(MariaDbServer server) : ContextFenceTests, IClassFixture<MariaDbServer>
{
    public override async ValueTask InitializeAsync()
    {
        // A schema is a database here, which the fence does not create.
        await server.QueryAsync("CREATE DATABASE ops");
        await base.InitializeAsync();
    }

    public override async ValueTask DisposeAsync() =>
        await server.QueryAsync("DROP DATABASE election; CREATE DATABASE election; DROP DATABASE ops");

    /// <summary>The second statement of a save fails while its results are read, which is no command error.</summary>
    [Fact]
    public async Task A_save_that_follows_a_deadlock_in_the_middle_of_a_save_stores_nothing()
    {
        await SaveAsync(Old, 1);
        await SaveAsync(Old, 2);
        await using var rival = new MySqlConnection(server.ConnectionString);
        await rival.OpenAsync();
        await RunAsync("CREATE TABLE ballast (n int)");
        await using var db = CreateContext();

        await Assert.ThrowsAsync<InvalidOperationException>(() => db.Database.ExecuteFencedAsync(Old, async token =>
        {
            await db.Orders.Where(order => order.Id == 1)
                .ExecuteUpdateAsync(set => set.SetProperty(o => o.Quantity, 7), token);
            await RunAsync("BEGIN; INSERT INTO ballast SELECT seq FROM seq_1_to_200");
            await RunAsync("SELECT 1 FROM Orders WHERE Id = 2 FOR UPDATE");
            var blocked = RunAsync("SELECT 1 FROM Orders WHERE Id = 1 FOR UPDATE; COMMIT");
            foreach (var order in await db.Orders.ToListAsync(token))
                order.Quantity = 8;
            await Assert.ThrowsAnyAsync<Exception>(() => db.SaveChangesAsync(token));
            await blocked;
            await Assert.ThrowsAnyAsync<Exception>(() => db.SaveChangesAsync(token));
        }));

        Assert.Equal("1 2", await ReadAsync());

        async Task RunAsync(string sql)
        {
            await using var command = new MySqlCommand(sql, rival);
            await command.ExecuteNonQueryAsync();
        }
    }

    private protected override Task EndTransactionAsync(DbContext db) => MySqlDeadlock.LoseAsync(
        new MySqlConnection(server.ConnectionString), sql => db.Database.ExecuteSqlRawAsync(sql));

    private protected override void Configure(
        DbContextOptionsBuilder options, Func<ExecutionStrategyDependencies, IExecutionStrategy> strategy) =>
        options.UseMySql(
            server.ConnectionString,
            new MariaDbServerVersion(new Version(10, 11)),
            mysql => mysql.ExecutionStrategy(strategy));
}
