using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Migrations;
using AspireElection.Tests.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>The start of a host whose contexts share one connection, which is not thread-safe.</summary>
public sealed class SharedContextTests
{
    [Theory]
    [InlineData("scoped", true)]
    [InlineData("pooled", true)]
    [InlineData("singleton", false)]
    [InlineData("one connection", false)]
    public async Task Only_a_separate_connection_is_opened_early_on_another_thread(string kind, bool isOpened)
    {
        const string NeverOpened = "Host=localhost";
        await using var connection = new NpgsqlConnection(NeverOpened);
        var services = new ServiceCollection();
        _ = kind switch
        {
            "scoped" => services.AddDbContext<ShopContext>(UseServer),
            "pooled" => services.AddDbContextPool<ShopContext>(UseServer),
            "singleton" => services.AddDbContext<ShopContext>(UseServer, ServiceLifetime.Singleton),
            _ => services.AddDbContext<ShopContext>(db => ShopHost.AllowManyProviders(db).UseNpgsql(connection)),
        };
        await using var provider = services.BuildServiceProvider();

        var logIn = ContextLogin.Of<ShopContext>("shop").Prepare(provider);

        Assert.Equal(isOpened, logIn is not null);

        static void UseServer(DbContextOptionsBuilder db) => ShopHost.AllowManyProviders(db).UseNpgsql(NeverOpened);
    }

    [Fact]
    public async Task With_nothing_pending_the_migrations_do_not_use_a_shared_connection_after_the_start()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        var commands = new CommandCounter();
        await using var host = new ShopHost(
            db => db.UseSqlite(connection).AddInterceptors(commands),
            election => election.UseInProcess().AddMigrations<ShopContext>());
        await using (var scope = host.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<ShopContext>().Database.MigrateAsync();

        await host.StartAsync();
        var atStart = commands.Count;
        await host.MigrateAsync();

        Assert.Equal(atStart, commands.Count);
    }

    private sealed class CommandCounter : DbCommandInterceptor
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public override DbCommand CommandCreated(CommandEndEventData eventData, DbCommand result)
        {
            Interlocked.Increment(ref _count);
            return result;
        }
    }
}
