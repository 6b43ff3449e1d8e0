using System.Data.Common;
using System.Transactions;
using AspireElection.Fencing;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Sql;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using MySqlConnector;

namespace AspireElection.Tests.EntityFrameworkCore;

public abstract class MySqlProtocolContextFenceTests(MySqlProtocolServer server, ServerVersion version)
    : ServerContextFenceTests
{
    private static readonly string JoiningApp = Command.AssemblyPath("JoiningApp");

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
            await RunAsync($"BEGIN; INSERT INTO ballast VALUES {string.Join(',', Enumerable.Repeat("(1)", 200))}");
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

    [Fact]
    public async Task A_transaction_that_the_driver_has_begun_is_refused_and_rolled_back()
    {
        await using var db = CreateContext();
        await db.Database.OpenConnectionAsync();
        await using var transaction = await db.Database.GetDbConnection().BeginTransactionAsync();
        await db.Database.UseTransactionAsync(transaction);
        db.Add(new Order { Quantity = 1 });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesFencedAsync(Old));

        Assert.Contains("BeginFencedTransactionAsync", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync());
        Assert.Empty(await ReadAsync());
    }

    /// <summary>It needs a new process, because any fenced call through EF Core observes all contexts.</summary>
    [Fact]
    public async Task A_context_that_only_joins_a_fenced_transaction_is_committed_with_it()
    {
        Assert.Empty(await RunAppAsync(JoiningApp));
        Assert.Equal("committed", await server.QueryAsync("SELECT GROUP_CONCAT(Id) FROM Notes"));
    }

    [Fact]
    public async Task A_connection_that_a_context_could_join_is_refused_without_the_EF_Core_package()
    {
        var copy = Directory.CreateTempSubdirectory("election-app-");
        try
        {
            string[] omitted = ["AspireElection.EntityFrameworkCore.dll", "JoiningApp.deps.json"];
            foreach (var file in new FileInfo(JoiningApp).Directory!.GetFiles().ExceptBy(omitted, file => file.Name))
                file.CopyTo(Path.Combine(copy.FullName, file.Name));

            var output = await RunAppAsync(Path.Combine(copy.FullName, "JoiningApp.dll"));

            Assert.Contains("Add the package AspireElection.EntityFrameworkCore", output, StringComparison.Ordinal);
            Assert.Equal(0L, await server.QueryAsync("SELECT COUNT(*) FROM Notes"));
        }
        finally
        {
            copy.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task An_ambient_transaction_without_XA_is_refused()
    {
        await using var db = CreateContext();
        db.Database.SetConnectionString(server.ConnectionString + ";AllowUserVariables=true;Use XA Transactions=false");
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesFencedAsync(Old));

        Assert.Contains("ExecuteFencedAsync", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_commit_throws_after_a_schema_change_has_ended_the_transaction()
    {
        await using var db = CreateContext();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.Database.FenceAsync(Old);

        await Task.WhenAny(db.Database.ExecuteSqlRawAsync("CREATE TABLE ballast (n int)"));
        db.Add(new Order { Quantity = 1 });
        await Task.WhenAny(db.SaveChangesAsync());

        await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync());
        Assert.Empty(await ReadAsync());
    }

    private protected override Task EndTransactionAsync(Func<string, Task> execute) =>
        MySqlDeadlock.LoseAsync(new MySqlConnection(server.ConnectionString + ";AutoEnlist=false"), execute);

    private protected override Task EndSessionAsync(DbConnection connection) =>
        server.QueryAsync($"KILL {((MySqlConnection)connection).ServerThread}");

    private protected override void Configure(
        DbContextOptionsBuilder options, Func<ExecutionStrategyDependencies, IExecutionStrategy> strategy) =>
        options.UseMySql(server.ConnectionString, version, mysql => mysql.ExecutionStrategy(strategy));

    private Task<string> RunAppAsync(string app) => Command.SucceedAsync(
        "dotnet", [app, server.ConnectionString + ";AllowUserVariables=true;UseAffectedRows=false"]);
}

public sealed class MariaDbContextFenceTests(MariaDbServer server)
    : MySqlProtocolContextFenceTests(server, new MariaDbServerVersion("10.11")), IClassFixture<MariaDbServer>;

public sealed class MySqlContextFenceTests(MySqlServer server)
    : MySqlProtocolContextFenceTests(server, new MySqlServerVersion("8.4")), IClassFixture<MySqlServer>;
