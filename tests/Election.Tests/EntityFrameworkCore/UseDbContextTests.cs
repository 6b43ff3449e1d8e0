using System.Data;
using AspireElection.Fencing;
using AspireElection.Hosting;
using AspireElection.Stores.EntityFrameworkCore;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Elections on the SQLite or in-memory database of a context.</summary>
[Suite(TestSuite.Slow)]
public sealed class UseDbContextTests : IDisposable
{
    private readonly LockFolder _folder = new();

    private string DatabaseFile => Path.Combine(_folder.Path, "shop.db");

    private string ConnectionString => $"Data Source={DatabaseFile};Pooling=False";

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("scoped")]
    [InlineData("pool")]
    [InlineData("factory")]
    [InlineData("pooled factory")]
    [InlineData("only a factory")]
    [InlineData("singleton")]
    public async Task Every_registration_migrates_and_elects(string registration)
    {
        await using var host = new ShopHost(election =>
        {
            var services = election.AddMigrations<ShopContext>().Services;
            _ = registration switch
            {
                "scoped" => services.AddDbContext<ShopContext>(UseFile),
                "pool" => services.AddDbContextPool<ShopContext>(UseFile),
                "factory" => services.AddDbContextFactory<ShopContext>(UseFile),
                "pooled factory" => services.AddPooledDbContextFactory<ShopContext>(UseFile),
                "singleton" => services.AddDbContext<ShopContext>(UseFile, ServiceLifetime.Singleton),
                _ => services.AddDbContextFactory<ShopContext>(UseFile).RemoveAll<ShopContext>(),
            };
        });

        await host.MigrateAsync();
        await host.LeadAsync();

        Assert.Equal(0L, await QueryAsync("SELECT count(*) FROM Orders"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Data Source=:memory:")]
    public async Task The_election_is_next_to_the_file_that_an_interceptor_chooses(string? placeholder)
    {
        await using var host = new ShopHost(database: options =>
            options.UseSqlite(placeholder).AddInterceptors(new ChoosingInterceptor(ConnectionString)));

        await host.LeadAsync();

        Assert.True(File.Exists(DatabaseFile + "-election"));
        Assert.Equal("wal", await QueryAsync("PRAGMA journal_mode"));
    }

    [Fact]
    public async Task An_interceptor_that_fails_at_startup_does_not_leave_the_election_on_its_placeholder()
    {
        await using var host = new ShopHost(database: options =>
            options.UseSqlite("Data Source=:memory:").AddInterceptors(new ChoosingInterceptor("Unknown=keyword")));

        await Assert.ThrowsAsync<ArgumentException>(host.StartAsync);
    }

    [Fact]
    public async Task A_context_that_configures_itself_elects()
    {
        await using var host = new ShopHost(election =>
            election.UseDbContext<SelfConfigured>().Services.AddScoped(_ => new SelfConfigured(ConnectionString)));
        await host.LeadAsync();
    }

    [Fact]
    public async Task Hosts_elect_in_a_sibling_file_without_EF_commands_and_EnsureCreated_still_works()
    {
        await using var first = new ShopHost(UseFile);
        await using var second = new ShopHost(UseFile);
        var old = await first.LeadAsync();
        await second.StartAsync();
        await second.UntilAsync(() => second.Node.Leader?.NodeId == old.Candidate.NodeId, "it follows");
        await first.StopAsync();
        var term = await second.UntilLeaderAsync();

        Assert.DoesNotContain("DbCommand", first.Log + second.Log, StringComparison.Ordinal);
        Assert.False(File.Exists(DatabaseFile));
        Assert.True(File.Exists($"{DatabaseFile}-election"));
        Assert.True(await second.WithContextAsync(db => db.Database.EnsureCreatedAsync()));
        await second.WithContextAsync(db => db.SaveChangesFencedAsync(term));
        await Assert.ThrowsAsync<StaleTermException>(
            () => first.WithContextAsync(db => db.SaveChangesFencedAsync(old)));
    }

    [Fact]
    public async Task A_leader_can_write_after_the_sibling_file_was_deleted()
    {
        for (var start = 0; start < 2; start++)
        {
            await using (var host = new ShopHost(UseFile))
            {
                var term = await host.LeadAsync();
                await host.WithContextAsync(db => db.SaveChangesFencedAsync(term));
                await host.StopAsync();
            }

            File.Delete($"{DatabaseFile}-election");
        }
    }

    [Theory]
    [InlineData("Filename=shop.db;Cache=Shared;Mode=ReadWrite", "Data Source=shop.db-election")]
    [InlineData("DataSource=|DataDirectory|shop.db", "Data Source=|DataDirectory|shop.db-election")]
    [InlineData("Data Source=shop.db;Mode=ReadOnly", "Data Source=shop.db-election;Mode=ReadOnly")]
    [InlineData("Data Source=file:shop.db?cache=shared", "Data Source=file:shop.db-election")]
    [InlineData("Data Source=file:shop.db?mode=rw&psow=0", "Data Source=\"file:shop.db-election?psow=0\"")]
    [InlineData("Data Source=:memory:", null)]
    [InlineData("Data Source=shop;Mode=Memory;Cache=Shared", null)]
    [InlineData("Data Source=file::memory:?cache=shared", null)]
    [InlineData("Data Source=file:shop?mode=memory&cache=shared", null)]
    [InlineData("Data Source=shop.db;Vfs=memdb", null)]
    [InlineData("Data Source=file:/shop?vfs=memdb", null)]
    [InlineData("Data Source=file:", null)]
    public void The_sibling_is_derived_from_the_connection_string(string application, string? expected)
    {
        using var connection = new SqliteConnection(application);
        using var sibling = SqliteSibling.Locate(connection)?.Invoke();
        Assert.Equal(expected, sibling?.ConnectionString);
    }

    [Fact]
    public void A_symbolic_link_has_the_sibling_of_its_target()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Creating a symbolic link requires a privilege.");
        var link = File.CreateSymbolicLink(Path.Combine(_folder.Path, "link.db"), DatabaseFile);
        using var connection = new SqliteConnection($"Data Source={link.FullName}");
        using var sibling = SqliteSibling.Locate(connection)!();
        Assert.Equal($"{DatabaseFile}-election", sibling.DataSource);
    }

    [Theory]
    [InlineData("SQLite")]
    [InlineData("InMemory")]
    public async Task A_host_with_an_in_memory_database_migrates_leads_alone_and_saves(string provider)
    {
        await using var shared = new SqliteConnection("Data Source=:memory:");
        await shared.OpenAsync();
        await using var host = new ShopHost(
            options => _ = provider == "SQLite" ? options.UseSqlite(shared) : options.UseInMemoryDatabase(_folder.Path),
            election => election.AddMigrations<ShopContext>());

        await host.MigrateAsync();
        var term = await host.LeadAsync();
        await host.WithContextAsync(db => db.Add(new Order()).Context.SaveChangesFencedAsync(term));

        Assert.Equal(1, await host.WithContextAsync(db => db.Orders.CountAsync()));
        Assert.Contains("this host is the only candidate", host.Log, StringComparison.Ordinal);
        await host.DisposeAsync();
        Assert.Equal(ConnectionState.Open, shared.State);
    }

    [Theory]
    [InlineData(null, "The connection string is empty")]
    [InlineData("", "The connection string is empty")]
    [InlineData("Data Source=shop.db;Password=a;hunter2=b", "The driver rejected the context's connection string")]
    public async Task An_unusable_connection_string_fails_the_start_without_a_secret(string? value, string expected)
    {
        await using var host = new ShopHost(database: options => options.UseSqlite(value));
        var error = await Assert.ThrowsAsync<OptionsValidationException>(host.StartAsync);
        Assert.Contains($"Election 'shop' on ShopContext: {expected}", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error + host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_context_that_is_not_registered_fails_the_start()
    {
        await using var host = new ShopHost(add: _ => { });
        var error = await Assert.ThrowsAsync<InvalidOperationException>(host.StartAsync);
        Assert.Contains("the host has no ShopContext", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_in_the_model_is_not_blamed_on_the_connection_string()
    {
        await using var host = new ShopHost(election =>
            election.UseDbContext<InvalidModel>().Services.AddDbContext<InvalidModel>(
                options => UseFile(ShopHost.AllowManyProviders(options))));
        var error = await Assert.ThrowsAsync<ArgumentException>(host.StartAsync);
        Assert.Equal("The key is missing.", error.Message);
    }

    private void UseFile(DbContextOptionsBuilder options) => options.UseSqlite(ConnectionString);

    private async Task<object?> QueryAsync(string sql)
    {
        await using var source = SqliteFactory.Instance.CreateDataSource(ConnectionString);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    private sealed class InvalidModel(DbContextOptions<InvalidModel> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            throw new ArgumentException("The key is missing.");
    }

    private sealed class SelfConfigured(string connectionString) : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
            ShopHost.AllowManyProviders(optionsBuilder).UseSqlite(connectionString);
    }
}
