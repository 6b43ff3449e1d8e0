using AspireElection.Hosting;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests deployments whose search path leads to tables that may be another deployment's.</summary>
public sealed class SearchPathTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    private const string Orders = "CREATE TABLE orders ()";

    private readonly string _database = $"shop_{Guid.NewGuid():N}";

    [Theory]
    [InlineData(true, "acme,public", "acme", Traits = [DriverTrait.Name, DriverTrait.Current])]
    [InlineData(false, "acme", null)]
    public async Task A_tenant_that_finds_other_tables_is_warned_once_for_each_and_the_remedy_migrates_it(
        bool usesContext, string correctedPath, string? schema)
    {
        Assert.Empty(await StartAsync(usesContext, searchPath: null));

        var warnings = await StartAsync(usesContext, "acme,public");

        Assert.Equal(2, warnings.Count);
        Assert.All(warnings, warning => Assert.Matches("'public'.*'acme'", warning));
        Assert.Single(warnings, warning => warning.Contains("Schema option", StringComparison.Ordinal));
        Assert.Empty(await StartAsync(usesContext, correctedPath, schema));
        Assert.Equal(0L, await postgres.QueryAsync("SELECT count(*) FROM acme.orders", _database));
    }

    [Theory]
    [InlineData(true, Traits = [DriverTrait.Name, DriverTrait.Current])]
    [InlineData(false)]
    public async Task A_database_that_is_older_than_its_first_schema_is_not_migrated_twice(bool usesContext)
    {
        await StartAsync(usesContext, searchPath: null);
        // The default search path begins with the user's name.
        await postgres.QueryAsync("CREATE SCHEMA postgres", _database);
        Assert.Equal(2, (await StartAsync(usesContext, searchPath: null)).Count);

        await postgres.QueryAsync("ALTER TABLE IF EXISTS applied_migrations SET SCHEMA postgres", _database);

        Assert.Empty(await StartAsync(usesContext, searchPath: null, schema: "public"));
        Assert.Equal(0L, await postgres.QueryAsync("SELECT count(to_regclass('postgres.orders'))", _database));
    }

    [Theory]
    [InlineData("ACME, public")]
    [InlineData("\"Acme Ltd\",public")]
    public async Task Tables_in_the_first_schema_cause_no_warning(string searchPath)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await postgres.QueryAsync($"CREATE SCHEMA {searchPath.Split(',')[0]}", _database);

        Assert.Empty(await StartAsync(usesContext: false, searchPath));
    }

    /// <summary>Runs a host until it has migrated, and returns its warnings about the search path.</summary>
    private async Task<List<string>> StartAsync(bool usesContext, string? searchPath, string? schema = null)
    {
        await using var source = NpgsqlDataSource.Create(new NpgsqlConnectionStringBuilder(postgres.ConnectionString)
        {
            Database = _database,
            SearchPath = searchPath,
        });
        using var log = new CapturingLogger(LogLevel.Warning);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton(source).AddDbContext<Tenant>(options => ShopHost.AllowManyProviders(options)
            .UseNpgsql(source, npgsql => npgsql.MigrationsHistoryTable("Shop's History", schema)));
        var election = builder.AddElection("shop");
        if (usesContext)
            election.UseDbContext<Tenant>(options => options.Schema = schema).AddMigrations<Tenant>();
        else
            election.UsePostgres(options => options.Schema = schema).AddSqlMigrations(_ => [new("1.sql", Orders)]);

        var host = builder.Build();
        await using ((IAsyncDisposable)host)
            await host.GetElection("shop").WaitForJobAsync("migrations").WaitAsync(TimeSpan.FromMinutes(1));

        return [.. log.Lines.Where(line => line.Contains("search path begins", StringComparison.Ordinal))];
    }

    internal sealed class Tenant(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(Tenant)), Migration("20260101000000_Orders")]
    internal sealed class AddOrders : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Orders);
    }
}
