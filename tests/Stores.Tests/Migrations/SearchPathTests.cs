using System.Text.RegularExpressions;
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
    private const string Orders = "CREATE TABLE orders (); CREATE SCHEMA IF NOT EXISTS sales";

    private readonly string _database = $"shop_{Guid.NewGuid():N}";
    private string _login = "";

    [Theory]
    [InlineData(true, "acme,public", "acme")]
    [InlineData(false, "acme", null)]
    public async Task A_tenant_without_tables_is_refused_and_the_remedy_migrates_it(
        bool usesContext, string correctedPath, string? schema)
    {
        Assert.Empty(await StartAsync(usesContext, searchPath: null));

        var withoutSchema = await StartAsync(usesContext, "acme,public", isRefused: true);
        await postgres.QueryAsync("CREATE SCHEMA acme; CREATE TABLE acme.election_fence ()", _database);
        var withEmptySchema = await StartAsync(usesContext, "acme,public", isRefused: true);
        await postgres.QueryAsync("DROP TABLE acme.election_fence", _database);

        Assert.Single(withoutSchema, line => line.Contains("Schema option", StringComparison.Ordinal));
        Assert.All(
            [withoutSchema, withEmptySchema],
            log => Assert.Contains(log, line => Regex.IsMatch(line, "'acme', which has no tables.*'public'")));
        Assert.Empty(await StartAsync(usesContext, correctedPath, schema));
        Assert.Equal(0L, await postgres.QueryAsync("SELECT count(*) FROM acme.orders", _database));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_empty_schema_that_is_named_after_the_user_is_no_tenant(bool usesContext)
    {
        await StartAsync(usesContext, searchPath: null);
        await postgres.QueryAsync("CREATE SCHEMA postgres", _database);

        Assert.Empty(await StartAsync(usesContext, "\"$user\",public", storeSchema: "public"));

        Assert.Equal(0L, await postgres.QueryAsync("SELECT count(to_regclass('postgres.orders'))", _database));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_wait_without_a_start_reports_that_a_role_with_a_schema_uses_the_history_of_another_role(
        bool usesContext)
    {
        await StartAsync(usesContext, searchPath: null);
        await postgres.QueryAsync(
            $"CREATE ROLE {_database} LOGIN SUPERUSER PASSWORD 'x'; CREATE SCHEMA AUTHORIZATION {_database}",
            _database);
        _login = $";Username={_database};Password=x";

        var log = await StartAsync(usesContext, searchPath: null, storeSchema: "public");

        Assert.Matches($"role's schema '{_database}'.*of another role in 'public'", Assert.Single(log));
    }

    [Theory]
    [InlineData(true, "sales")]
    [InlineData(true, "stock")]
    [InlineData(false, "sales")]
    [InlineData(false, "stock")]
    public async Task A_deployment_restarts_if_it_has_created_its_first_schema_or_has_tables_there(
        bool usesContext, string first)
    {
        await StartAsync(usesContext, $"{first},public");
        await postgres.QueryAsync("CREATE SCHEMA stock; CREATE TABLE stock.items ()", _database);

        Assert.Empty(await StartAsync(usesContext, $"{first},public", storeSchema: "public"));
    }

    [Fact]
    public async Task EF_Core_does_not_start_a_second_history_in_a_schema_that_is_newer_than_the_first_history()
    {
        await StartAsync(usesContext: true, searchPath: null);
        await postgres.QueryAsync(
            "DROP TABLE orders; DELETE FROM \"Shop's History\"; CREATE SCHEMA postgres", _database);

        var log = await StartAsync(usesContext: true, searchPath: null, isRefused: true);

        Assert.Contains(log, line => line.Contains("would start another in 'postgres'", StringComparison.Ordinal));
        Assert.Empty(await StartAsync(usesContext: true, searchPath: null, schema: "public"));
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

    /// <summary>Runs a host until it has migrated or failed, and returns what it logs about the path.</summary>
    private async Task<List<string>> StartAsync(
        bool usesContext, string? searchPath, string? schema = null, string? storeSchema = null, bool isRefused = false)
    {
        storeSchema ??= schema;
        var address = postgres.ConnectionString + _login;
        await using var source = NpgsqlDataSource.Create(new NpgsqlConnectionStringBuilder(address)
        {
            Database = _database,
            SearchPath = searchPath,
        });
        using var log = new CapturingLogger(LogLevel.Information);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton(source).AddDbContext<Tenant>(options => ShopHost.AllowManyProviders(options)
            .UseNpgsql(source, npgsql => npgsql.MigrationsHistoryTable("Shop's History", schema)));
        var election = builder.AddElection("shop");
        if (usesContext)
            election.UseDbContext<Tenant>(options => options.Schema = storeSchema).AddMigrations<Tenant>();
        else
            election.UsePostgres(store => store.Schema = storeSchema).AddSqlMigrations(_ => [new("1.sql", Orders)]);

        var host = builder.Build();
        await using ((IAsyncDisposable)host)
        {
            var migrated = host.GetElection("shop").WaitForJobAsync("migrations");
            await Wait.UntilAsync(
                () => migrated.IsCompleted ||
                    log.Lines.Any(line => line.Contains("will be retried", StringComparison.Ordinal)),
                "the first attempt ends",
                within: TimeSpan.FromMinutes(1));
            Assert.True(migrated.IsCompletedSuccessfully != isRefused, string.Join('\n', log.Lines));
        }

        return [.. log.Lines.Where(line => line.Contains("search path", StringComparison.Ordinal))];
    }

    internal sealed class Tenant(DbContextOptions options) : DbContext(options);

    [DbContext(typeof(Tenant)), Migration("20260101000000_Orders")]
    internal sealed class AddOrders : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Orders);
    }
}
