using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Stores.Sql;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Checks what the guide says about a database for each tenant, with SQLite files.</summary>
[Suite(TestSuite.Slow)]
public sealed class TenantDatabaseTests : IDisposable
{
    private const string Unconfigured = "unconfigured";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private readonly LockFolder _folder = new();
    private readonly ConcurrentQueue<string> _opened = new();
    private volatile string[] _tenants = ["north", "south"];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_tenant_gets_a_database_and_a_restart_opens_only_that_of_a_new_tenant()
    {
        await RunHostAsync();
        Assert.Equal(["north", "south"], _opened.Distinct().Order());

        _opened.Clear();
        _tenants = [.. _tenants, "west"];
        await RunHostAsync();

        Assert.Equal(["west"], _opened.Distinct());
        foreach (var tenant in _tenants)
            Assert.Equal(0, await CountOrdersAsync(tenant));
    }

    [Fact]
    public async Task A_restart_reports_a_model_that_has_changed_without_a_migration()
    {
        await using var store = new InProcessStore();
        var hasChanged = false;
        await using (var first = new Replica("first", store, Add))
            await first.WaitForAsync();

        hasChanged = true;
        await using var second = new Replica("second", store, Add);
        await second.WaitForAsync();

        Assert.Single(second.Log, line => line.Contains("ForeignContext has changed", StringComparison.Ordinal));

        void Add(ElectionBuilder election) => election.AddTenantMigrations(
            ListTenantsAsync, (_, tenant) => CreateChangedContext(tenant, allowsChange: !hasChanged));
    }

    [Fact]
    public async Task A_partition_of_a_new_tenant_uses_its_migrated_database()
    {
        using var host = CreateHost(election => election.AddPartitionedJob<Orders>(ListTenantsAsync));
        await host.StartAsync();
        var node = host.GetElection("shop");

        _tenants = [.. _tenants, "west"];
        await node.RunPartitionAsync("orders", "west");
        await node.WaitForJobAsync("orders").WaitAsync(s_patience);

        Assert.Null((await node.GetJobsAsync()).Single(job => job.Job == "orders").LastError);
        await host.StopAsync();
        Assert.Equal(1, await CountOrdersAsync("west"));
        Assert.Equal(0, await CountOrdersAsync("north"));
    }

    [Fact]
    public async Task A_test_that_advances_its_clock_waits_for_the_schema_of_a_new_tenant_but_not_of_a_broken_one()
    {
        await using var test = new TestElection(new FakeTimeProvider(new(2027, 3, 1, 12, 0, 0, TimeSpan.Zero)));
        await using var replica = new Replica("node", test, election => election
            .AddTenantMigrations(ListTenantsAsync, CreateContext)
            .AddPartitionedJob("orders", JobSchedule.Cron("0 2 * * *"), ListTenantsAsync, AddOrderAsync));
        await replica.StartAsync();
        await test.LeadAsync(replica.Node);

        _tenants = [.. _tenants, "west", Unconfigured];
        await test.AdvanceAsync(TimeSpan.FromDays(3)).WaitAsync(s_patience);

        Assert.Equal(3, await CountOrdersAsync("north"));
        Assert.Equal(3, await CountOrdersAsync("west"));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => test.RunJobAsync(replica.Node, "orders").WaitAsync(s_patience));
        Assert.EndsWith("It has no connection string.", error.Message, StringComparison.Ordinal);

        async Task AddOrderAsync(JobContext context, CancellationToken token)
        {
            await using var shop = CreateContext(context.Services, context.Partition!.Key);
            shop.Orders.Add(new Order());
            await shop.SaveChangesAsync(token);
        }
    }

    [Fact]
    public async Task A_SQL_store_keeps_the_records_of_the_tenants()
    {
        Directory.CreateDirectory(_folder.Path);
        var address = $"Data Source={Path.Combine(_folder.Path, "store.db")};Pooling=False";
        await using var store = SqlStore.Create(() => new SqliteConnection(address));
        _tenants = [.. Enumerable.Range(1, 40).Select(number => $"t{number}")];
        await using (await new Replica("first", store, Add).StartAsync())
            Assert.Equal(40, _opened.Distinct().Count());

        _opened.Clear();
        await using var second = await new Replica("second", store, Add).StartAsync();

        Assert.Empty(_opened);

        void Add(ElectionBuilder election) => election.AddTenantMigrations(ListTenantsAsync, CreateContext);
    }

    [Fact]
    public async Task A_tenant_whose_context_cannot_be_created_fails_only_its_own_call()
    {
        using var host = CreateHost();
        await host.StartAsync();
        var node = host.GetElection("shop");
        _tenants = [.. _tenants, Unconfigured, "west"];

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => node.EnsureMigratedAsync(Unconfigured));
        await node.EnsureMigratedAsync("west");

        Assert.EndsWith("tenant 'unconfigured': It has no connection string.", error.Message, StringComparison.Ordinal);
        Assert.Equal(0, await CountOrdersAsync("west"));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_job_class_whose_constructor_needs_the_tenants_context_fails_the_start()
    {
        using var host = CreateHost(election => election.AddPartitionedJob<InjectingJob>(ListTenantsAsync));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("instead of a constructor parameter", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_scope_outside_a_run_cannot_resolve_the_tenants_context()
    {
        using var host = CreateHost(election => election.AddPartitionedJob<Orders>(ListTenantsAsync));
        using var scope = host.Services.CreateScope();

        var error = Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<ShopContext>);

        Assert.StartsWith(nameof(PartitionContext), error.Message, StringComparison.Ordinal);
    }

    private async Task RunHostAsync()
    {
        using var host = CreateHost();
        await host.StartAsync().WaitAsync(s_patience);
        await host.StopAsync();
    }

    private IHost CreateHost(Action<ElectionBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        // The container of the Development environment makes these checks.
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
        builder.Services.AddDbContext<ShopContext>(
            (services, options) => UseDatabase(options, services.GetRequiredService<PartitionContext>().Key));

        var election = builder.AddElection("shop").UseFile(Path.Combine(_folder.Path, "election"));
        election.AddTenantMigrations(ListTenantsAsync, CreateContext);
        configure?.Invoke(election);
        return builder.Build();
    }

    private ShopContext CreateContext(IServiceProvider services, string tenant)
    {
        if (tenant == Unconfigured)
            throw new InvalidOperationException("It has no connection string.");

        return new(UseDatabase(new DbContextOptionsBuilder<ShopContext>(), tenant)
            .LogTo(_ => _opened.Enqueue(tenant), [RelationalEventId.ConnectionOpening]).Options);
    }

    /// <summary>Its model differs from its snapshot, and its database has all migrations.</summary>
    private ForeignContext CreateChangedContext(string tenant, bool allowsChange)
    {
        var options = UseDatabase(new DbContextOptionsBuilder(), tenant);
        if (!allowsChange)
            return new(options.Options);

        options.ConfigureWarnings(warnings => warnings.Ignore(RelationalEventId.PendingModelChangesWarning));
        var context = new ForeignContext(options.Options);
        context.Database.ExecuteSqlRaw("""
            CREATE TABLE IF NOT EXISTS __EFMigrationsHistory AS
            SELECT '20260101000000_Foreign' AS MigrationId, '10.0.0' AS ProductVersion
            """);
        return context;
    }

    private Task<IEnumerable<string>> ListTenantsAsync(IServiceProvider services, CancellationToken token) =>
        Task.FromResult<IEnumerable<string>>(_tenants);

    private async Task<int> CountOrdersAsync(string tenant)
    {
        await using var shop = new ShopContext(UseDatabase(new DbContextOptionsBuilder<ShopContext>(), tenant).Options);
        return await shop.Orders.CountAsync();
    }

    private DbContextOptionsBuilder UseDatabase(DbContextOptionsBuilder options, string tenant) =>
        ShopHost.AllowManyProviders(options)
            .UseSqlite($"Data Source={Path.Combine(_folder.Path, tenant)}.db;Pooling=False");

    private sealed class Orders : ILeaderJob
    {
        public string Name => "orders";

        public JobSchedule Schedule => JobSchedule.Manual;

        public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            var shop = context.Services.GetRequiredService<ShopContext>();
            shop.Orders.Add(new Order());
            await shop.SaveChangesAsync(stopping);
            return JobOutcome.Done;
        }
    }

    private sealed class InjectingJob(ShopContext shop) : ILeaderJob
    {
        public string Name => "orders";

        public JobSchedule Schedule => JobSchedule.Manual;

        public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            await shop.SaveChangesAsync(stopping);
            return JobOutcome.Done;
        }
    }
}
