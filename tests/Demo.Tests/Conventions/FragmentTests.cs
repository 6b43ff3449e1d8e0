namespace AspireElection.Tests.Conventions;

/// <summary>Compiles the <c>cs</c> blocks of the manual, which are parts of a program.</summary>
[Suite(TestSuite.Slow)]
public sealed class FragmentTests
{
    /// <summary>The namespaces that the fragments use, and placeholders for the reader's types.</summary>
    private const string Declarations = """
        global using System.Collections.Frozen;
        global using System.Data.Common;
        global using System.Globalization;
        global using AspireElection;
        global using AspireElection.Caching;
        global using AspireElection.Fencing;
        global using AspireElection.Hosting;
        global using AspireElection.Jobs;
        global using AspireElection.Partitions;
        global using Microsoft.EntityFrameworkCore;
        global using Microsoft.EntityFrameworkCore.Migrations;
        global using Microsoft.Extensions.Diagnostics.HealthChecks;
        global using MySqlConnector;
        global using StackExchange.Redis;
        global using static Application;

        class Program;
        record Account(int Id) { public decimal Balance { get; set; } }
        record Catalog;
        record Currency(string Code, decimal Price);
        record Heartbeat(DateTimeOffset Last);
        record PendingExport;
        record Rate(string Code, decimal Price);
        record Report(DateTime Night = default, bool IsExpired = false);
        record Tenant(string Key);
        record User;
        class Rates;
        class ExportSettings { public string Cron; }
        class HelpDesk { public Task OpenAsync(string text, CancellationToken token) => null; }
        class PriceFeed { public event Action<decimal> Changed; }
        class CatalogContext : DbContext { public DbSet<Tenant> Tenants => null; }

        class TenantContext(DbContextOptions<TenantContext> options) : DbContext(options)
        {
            public Task<JobOutcome> BillAsync(CancellationToken token) => null;
        }

        class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
        {
            public DbSet<Account> Accounts => null;
            public DbSet<Currency> Currencies => null;
            public DbSet<PendingExport> PendingExports => null;
            public DbSet<Report> Reports => null;
        }

        class Worker : BackgroundService { protected override Task ExecuteAsync(CancellationToken token) => null; }
        class InvoiceSender : Worker;
        class Locked<T> : Worker;
        class OutboxSender : Worker;
        class PriceTimer : Worker;
        class QueueReader(string queue) : Worker;
        class SearchWarmUp : Worker;
        class SessionCleaner : Worker;

        static class Application
        {
            public static void AddScheduler(this IServiceCollection services) { }
            public static Task BillAsync(DateOnly date, CancellationToken token) => null;
            public static Task BillTenantAsync(string tenant, DateTimeOffset time, CancellationToken token) => null;
            public static Task ChargeAsync(string customer, CancellationToken token) => null;
            public static Task ChargeFeesAsync(CancellationToken token) => null;
            public static Task CleanUpAsync(JobContext context, CancellationToken token) => null;
            public static string ConnectionStringOf(string key) => null;
            public static Task ConvertToCentsAsync(ShopContext shop, CancellationToken token) => null;
            public static TenantContext CreateContext(IServiceProvider services, string key) => null;
            public static Task ExportAllAsync(JobContext context, CancellationToken token) => null;
            public static Task ExportAsync(int batch, CancellationToken token) => null;
            public static Task<JobOutcome> ExportRowsAsync(ShopContext shop, CancellationToken token) => null;
            public static Task ImportAsync(JobContext context, CancellationToken token) => null;
            public static Task InvoiceAsync(JobContext context, CancellationToken token) => null;
            public static Task<IEnumerable<string>> ListTenantsAsync(IServiceProvider s, CancellationToken t) => null;
            public static Task<Catalog> LoadCatalogAsync(IServiceProvider services, CancellationToken token) => null;
            public static Task<User[]> LoadUsersAsync(IServiceProvider services, CancellationToken token) => null;
            public static Task ReadSettingsAsync(IServiceProvider services) => null;
            public static Task ReindexAsync(JobContext context, CancellationToken token) => null;
            public static Task RelayAsync(CancellationToken token) => null;
            public static Task SaveRatesAsync(SqlFencedTransaction fenced, string json, CancellationToken t) => null;
            public static Task SeedAsync(ShopContext shop, CancellationToken token) => null;
        }
        """;

    private const string Variables = """
        static WebApplicationBuilder builder;
        static WebApplication app;
        static ILeaderElection election;
        static JobContext context;
        static CancellationToken token, stopping, stoppingToken, cancellationToken;
        static ShopContext shop, db;
        static DbDataSource database;
        static DbCommand command;
        static MigrationBuilder migrationBuilder;
        static IConnectionMultiplexer redis;
        static WarmCache<Catalog> catalog;
        static WarmCache<Rates> rates;
        static HttpClient http;
        static IHostApplicationLifetime lifetime;
        static ILogger logger;
        static IObservable<decimal> prices;
        static IObserver<decimal> observer;
        static Heartbeat heartbeat;
        static TaskCompletionSource readiness;
        static DateTimeOffset endOfTrial, scheduledTime;
        static PendingExport[] orders;
        static string[] customers;
        static string code, json;
        static int batches, id;
        """;

    [Fact]
    public void Every_fragment_in_the_manual_compiles()
    {
        // This project lacks the packages of Aspire and DbUp. GuideFragmentTests and GuideTests compile their examples.
        var fragments =
            from page in Manual.Pages.Except(["docs/guides/aspire.md"])
            from code in CodeBlocks.Read(page, "cs")
            where !code.Contains("using DbUp;", StringComparison.Ordinal)
            select (Page: page, Code: code);

        var errors = Compile(fragments);

        Assert.NotEmpty(fragments);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    [Theory]
    [InlineData("await election.RunJobsAsync();", "RunJobsAsync")]
    [InlineData("sealed class Cleanup : ILeaderJob;", "class Cleanup")]
    [InlineData("public static void Add(this IServiceCollection services) => services.AddElections();", "AddElections")]
    [InlineData("var total = 1", "total")]
    public void An_error_in_a_fragment_is_reported_with_its_page_and_line(string code, string quoted)
    {
        var errors = Compile([("page.md", $"{code}\n")]);

        Assert.StartsWith("page.md", errors[0], StringComparison.Ordinal);
        Assert.Contains(quoted, errors[0], StringComparison.Ordinal);
    }

    private static List<string> Compile(IEnumerable<(string Page, string Code)> fragments) =>
        ExampleCompiler.CompileFragments(
            fragments.ToLookup(fragment => fragment.Page, fragment => fragment.Code), Declarations, Variables);
}
