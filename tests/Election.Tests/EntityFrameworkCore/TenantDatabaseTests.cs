using System.Collections.Concurrent;
using AspireElection.Hosting;
using AspireElection.Jobs;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Checks what the partitions guide says about a database for each tenant, with SQLite files.</summary>
[Suite(TestSuite.Slow)]
public sealed class TenantDatabaseTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private readonly LockFolder _folder = new();
    private readonly ConcurrentQueue<string> _migrated = new();
    private volatile string[] _tenants = ["north", "south"];
    private volatile string? _brokenTenant;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_tenant_is_migrated_once_per_version_also_if_it_is_added_later()
    {
        await RunHostAsync("1");
        Assert.Equal(["north 1", "south 1"], _migrated.Order());

        _tenants = [.. _tenants, "west"];
        await RunHostAsync("1");
        Assert.Equal(["north 1", "south 1", "west 1"], _migrated.Order());

        _migrated.Clear();
        await RunHostAsync("2");
        Assert.Equal(["north 2", "south 2", "west 2"], _migrated.Order());
    }

    [Fact]
    public async Task A_failing_migration_holds_back_neither_the_start_nor_another_tenant_nor_its_tenants_job()
    {
        _brokenTenant = "south";
        using var host = CreateHost("1", election => election.AddPartitionedJob<Orders>(ListTenantsAsync));
        await host.StartAsync();
        var node = host.GetElection("shop");

        await node.RunPartitionAsync("orders", "south");
        await Wait.UntilAsync(
            async () => (await node.GetJobsAsync()).Any(job => job.LastError == $"'south': {Orders.NotMigrated}"),
            "the job of the tenant that is not migrated has failed",
            within: s_patience);
        await Wait.UntilAsync(() => _migrated.Contains("north 1"), "the other tenant is migrated", within: s_patience);

        _brokenTenant = null;
        await node.WaitForJobAsync("orders").WaitAsync(s_patience);
        await node.WaitForJobAsync("tenant-schema").WaitAsync(s_patience);
        await host.StopAsync();

        Assert.Equal(1, await CountOrdersAsync("south"));
        Assert.Equal(0, await CountOrdersAsync("north"));
    }

    [Fact]
    public async Task A_job_class_whose_constructor_needs_the_tenants_context_fails_the_start()
    {
        using var host = CreateHost("1", election => election.AddPartitionedJob<InjectingJob>(ListTenantsAsync));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("instead of a constructor parameter", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_scope_outside_a_run_cannot_resolve_the_tenants_context()
    {
        using var host = CreateHost("1");
        using var scope = host.Services.CreateScope();

        var error = Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<ShopContext>);

        Assert.StartsWith(nameof(PartitionContext), error.Message, StringComparison.Ordinal);
    }

    private async Task RunHostAsync(string version)
    {
        using var host = CreateHost(version);
        await host.StartAsync();
        await host.GetElection("shop").WaitForJobAsync("tenant-schema").WaitAsync(s_patience);
        await host.StopAsync();
    }

    private IHost CreateHost(string version, Action<ElectionBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        // The container of the Development environment makes these checks.
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
        builder.Services.AddDbContext<ShopContext>(
            (services, options) => UseDatabase(options, services.GetRequiredService<PartitionContext>().Key));

        var election = builder.AddElection("shop").UseFile(Path.Combine(_folder.Path, "election"));
        election.AddPartitionedJob(
            "tenant-schema",
            JobSchedule.Once(version),
            ListTenantsAsync,
            (context, token) => MigrateAsync(context, version, token),
            options => options.SettlingTime = TimeSpan.FromMilliseconds(100));
        configure?.Invoke(election);
        return builder.Build();
    }

    private async Task MigrateAsync(JobContext context, string version, CancellationToken token)
    {
        var tenant = context.Partition!.Key;
        if (tenant == _brokenTenant)
            throw new InvalidOperationException("The tenant's server is down.");

        await context.Services.GetRequiredService<ShopContext>().Database.MigrateAsync(token);
        _migrated.Enqueue($"{tenant} {version}");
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
        public const string NotMigrated = "The tenant is not migrated yet.";

        public string Name => "orders";

        public JobSchedule Schedule => JobSchedule.Manual;

        public async Task<JobOutcome> RunAsync(JobContext context, CancellationToken stopping)
        {
            var shop = context.Services.GetRequiredService<ShopContext>();
            if ((await shop.Database.GetPendingMigrationsAsync(stopping)).Any())
                throw new InvalidOperationException(NotMigrated);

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
