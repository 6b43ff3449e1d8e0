using AspireElection.Hosting;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests a versioned step that converts the prices in the schema <c>shop</c> of a shared database.</summary>
public sealed class StepSchemaTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string Create = "CREATE SCHEMA IF NOT EXISTS shop; CREATE TABLE shop.prices AS SELECT 5 AS amount";
    private const string Convert = "UPDATE shop.prices SET amount = amount * 100";
    private const string Table = "election_migration_steps";

    /// <summary>What names the step's schema.</summary>
    public enum Source
    {
        Nothing,
        Model,
        History,
        SearchPath,
    }

    [Theory]
    [InlineData(Source.Model)]
    [InlineData(Source.History)]
    [InlineData(Source.SearchPath)]
    public async Task A_step_is_recorded_in_its_schema(Source source)
    {
        await CreateDatabaseAsync(Create);
        await using var emptyStore = new InProcessStore();

        await StartAsync(Store, source);
        await StartAsync(emptyStore, source);

        Assert.Equal(500, await ReadPriceAsync());
        Assert.Equal(1L, await QueryAsync($"SELECT count(*) FROM shop.{Table}"));
        Assert.Equal(0L, await QueryAsync($"SELECT count(to_regclass('public.{Table}'))"));
    }

    [Theory]
    [InlineData(Source.Model)]
    [InlineData(Source.SearchPath)]
    public async Task A_row_in_the_shared_table_is_copied_if_the_store_has_the_success(Source source)
    {
        await RecordInSharedTableAsync(source);
        await using var emptyStore = new InProcessStore();

        await StartAsync(Store, source);
        await StartAsync(emptyStore, source);

        Assert.Equal(500, await ReadPriceAsync());
        Assert.Equal(1L, await QueryAsync($"SELECT count(*) FROM public.{Table}"));
    }

    [Theory]
    [InlineData(Source.Model, 500, "1")]
    [InlineData(Source.SearchPath, 5, "0")]
    public async Task A_row_in_the_shared_table_that_the_store_lacks_is_refused_until_the_statement_decides(
        Source source, int price, string answer)
    {
        await RecordInSharedTableAsync(source);
        await QueryAsync($"UPDATE shop.prices SET amount = {price}");
        await using var otherStore = new InProcessStore();

        await RefuseAsync(otherStore, election => Add(election, source));
        var error = await RefuseAsync(otherStore, election => Add(election, source));
        Assert.Contains("may be another deployment's", error, StringComparison.Ordinal);
        Assert.Equal(price, await ReadPriceAsync());
        var statement = error[error.IndexOf("INSERT", StringComparison.Ordinal)..];
        await QueryAsync(statement.Replace(", 1 FROM", $", {answer} FROM", StringComparison.Ordinal));
        await StartAsync(otherStore, source);

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_row_in_the_shared_table_does_not_count_through_another_step_that_uses_that_table()
    {
        await RecordInSharedTableAsync(Source.Model);
        await using var otherStore = new InProcessStore();

        var error = await RefuseAsync(otherStore, election =>
            Add(election.AddMigrations<NpgsqlDataSource>((_, _) => Task.CompletedTask, "2"), Source.Model));

        Assert.Contains("may be another deployment's", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_row_in_the_shared_table_does_not_count_in_a_new_schema(bool keepsStore)
    {
        await RecordInSharedTableAsync(Source.History);
        await QueryAsync("DROP SCHEMA shop CASCADE; CREATE TABLE public.other ()");
        await using var otherStore = new InProcessStore();

        await StartAsync(keepsStore ? Store : otherStore, Source.History, AddContextMigrations);

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task The_statement_of_the_changelog_copies_the_rows_to_the_shared_table()
    {
        await CreateDatabaseAsync(Create);
        await StartAsync(Store, Source.History);

        await QueryAsync("""
            CREATE TABLE IF NOT EXISTS public.election_migration_steps
                (LIKE shop.election_migration_steps INCLUDING ALL);
            INSERT INTO public.election_migration_steps
            SELECT election, number + (SELECT COALESCE(MAX(number), 0) FROM public.election_migration_steps),
                service, ordinal, name, version, succeeded
            FROM shop.election_migration_steps WHERE succeeded < 2;
            """);
        await StartAsync(Store, Source.Nothing);

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_emptied_schema_is_new_beside_the_tables_of_another_schema(bool usesContext)
    {
        await CreateDatabaseAsync("CREATE SCHEMA shop; CREATE SCHEMA hangfire; CREATE TABLE hangfire.job ()");
        Action<ElectionBuilder> addSchema = usesContext ? AddContextMigrations : AddFile;
        await StartAsync(Store, Source.SearchPath, addSchema);

        await QueryAsync("DROP SCHEMA shop CASCADE; CREATE SCHEMA shop");
        await StartAsync(Store, Source.SearchPath, addSchema);

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_dump_whose_data_is_in_another_schema_is_not_new_without_an_empty_history(bool hasHistory)
    {
        await CreateDatabaseAsync(hasHistory ? "SELECT" : Create);
        Action<ElectionBuilder> addSchema = hasHistory ? AddFile : _ => { };
        await StartAsync(Store, Source.Nothing, addSchema);
        await QueryAsync($"DROP TABLE {Table}");

        var error = await RefuseAsync(Store, addSchema + (election => Add(election, Source.Nothing)));

        Assert.Contains("restoring an older dump", error, StringComparison.Ordinal);
        Assert.Equal(500, await ReadPriceAsync());
    }

    [Theory]
    [InlineData("CREATE SCHEMA shop")]
    [InlineData("SELECT")]
    public async Task A_step_whose_schema_does_not_exist_yet_is_recorded_there_after_the_later_steps(string later)
    {
        await CreateDatabaseAsync("SELECT");

        await using var replica = new Replica("node", Store, election =>
        {
            Add(election, Source.Model, "CREATE TABLE public.converted ()");
            election.AddSqlMigrations(_ => [new("1.sql", later)]);
        });
        await replica.WaitForAsync();

        Assert.Equal(1L, await QueryAsync($"SELECT count(*) FROM shop.{Table}"));
    }

    [Fact]
    public async Task A_dropped_schema_that_no_history_explains_puts_its_step_in_doubt()
    {
        await CreateDatabaseAsync($"{Create}; CREATE TABLE public.other ()");
        await StartAsync(Store, Source.Model);
        await QueryAsync("DROP SCHEMA shop CASCADE");

        var error = await RefuseAsync(Store, election => Add(election, Source.Model));

        Assert.Contains("has tables and no record of it", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_SQL_file_does_not_make_the_database_of_a_context_with_its_own_history_new()
    {
        await RecordInSharedTableAsync(Source.History);
        await QueryAsync("""
            ALTER TABLE shop.prices SET SCHEMA public;
            CREATE TABLE shop."__EFMigrationsHistory" AS
            SELECT '20260101000000_Prices' AS "MigrationId", '11.0.0' AS "ProductVersion"
            """);

        await using var replica = new Replica("node", Store, election => Add(
            election.AddSqlMigrations(_ => [new("1.sql", "SELECT")]),
            Source.History,
            "UPDATE public.prices SET amount = amount * 100"));
        await replica.WaitForAsync();

        Assert.Equal(500, await QueryAsync("SELECT amount FROM public.prices"));
    }

    private static void AddFile(ElectionBuilder election) => election.AddSqlMigrations(_ => [new("1.sql", Create)]);

    private static void AddContextMigrations(ElectionBuilder election) => election.AddMigrations<Shop>();

    private static async Task<string> RefuseAsync(IElectionStore store, Action<ElectionBuilder> add)
    {
        await using var replica = new Replica("node", store, add);
        _ = replica.WaitForAsync();
        await replica.UntilLoggedAsync("will be retried");
        return (await replica.StateAsync())!.LastError!;
    }

    private async Task CreateDatabaseAsync(string sql)
    {
        await Postgres.QueryAsync($"CREATE DATABASE {Database}");
        await QueryAsync(sql);
    }

    /// <summary>Leaves the step's row in the table to which an unqualified name leads.</summary>
    private async Task RecordInSharedTableAsync(Source source)
    {
        await CreateDatabaseAsync(Create);
        await StartAsync(Store, source);
        await QueryAsync($"ALTER TABLE shop.{Table} SET SCHEMA public");
    }

    private Task<object?> ReadPriceAsync() => QueryAsync("SELECT amount FROM shop.prices");

    private async Task StartAsync(IElectionStore store, Source source, Action<ElectionBuilder>? addSchema = null)
    {
        await using var replica = new Replica("node", store, addSchema + (election => Add(election, source)));
        await replica.WaitForAsync();
    }

    private void Add(ElectionBuilder election, Source source, string sql = Convert)
    {
        var path = source == Source.SearchPath ? "shop,public" : "public";
        var address = $"{ConnectionString};Pooling=false;Search Path={path}";
        election.Services.AddSingleton(_ => NpgsqlDataSource.Create(address));
        if (source == Source.Model)
            AddStep<ShopWithSchema>(historySchema: "public");
        else
            AddStep<Shop>(historySchema: source == Source.History ? "shop" : null);

        void AddStep<TContext>(string? historySchema)
            where TContext : DbContext => election
            .AddMigrations<TContext>((shop, token) => shop.Database.ExecuteSqlRawAsync(sql, token), "1", "cents")
            .Services.AddDbContext<TContext>(options => ShopHost.AllowManyProviders(options)
                .UseNpgsql(address, npgsql => npgsql.MigrationsHistoryTable("__EFMigrationsHistory", historySchema)));
    }

    internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options);

    internal sealed class ShopWithSchema(DbContextOptions<ShopWithSchema> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.HasDefaultSchema("shop");
    }

    [DbContext(typeof(Shop)), Migration("20260101000000_Prices")]
    internal sealed class AddPrices : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.Sql(Create);
    }
}
