using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.EntityFrameworkCore;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests in which PostgreSQL database and schema the steps and their records end up.</summary>
public sealed class StepDatabaseTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string Convert = "UPDATE prices SET cents = cents * 100";

    private static readonly SqlMigration[] Files = [new("1.sql", Prices)];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_versioned_step_follows_a_database_that_is_dropped_or_outlives_the_store(bool usesContext)
    {
        await using var emptyStore = new InProcessStore();
        await StartAsync(Store, Add);
        await Postgres.QueryAsync($"DROP DATABASE {Database} WITH (FORCE)");

        await StartAsync(Store, Add);
        await StartAsync(emptyStore, Add);

        Assert.Equal(10_000, await QueryAsync("SELECT cents FROM prices"));

        void Add(ElectionBuilder election)
        {
            election.AddSqlMigrations(_ => Files).Services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString));
            AddContext(election, $"{ConnectionString};Pooling=false");
            if (usesContext)
                election.AddMigrations<Plain>((shop, token) => shop.Database.ExecuteSqlRawAsync(Convert, token), "1");
            else
                election.AddMigrations<NpgsqlDataSource>(ConvertAsync, "1");
        }
    }

    [Fact]
    public async Task A_new_database_that_a_step_cannot_reach_at_first_is_not_taken_for_a_restored_one()
    {
        var isReachable = true;
        await StartAsync(Store, Add);
        await Postgres.QueryAsync($"DROP DATABASE {Database} WITH (FORCE)");
        isReachable = false;

        await using var replica = new Replica("node", Store, Add);
        var waiting = replica.WaitForAsync();
        await replica.UntilLoggedAsync("The database is starting.");
        isReachable = true;
        await waiting;

        Assert.Equal(10_000, await QueryAsync("SELECT cents FROM prices"));

        void Add(ElectionBuilder election)
        {
            election.AddSqlMigrations(_ => Files).Services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString));
            election.AddMigrations<Plain>((shop, token) => shop.Database.ExecuteSqlRawAsync(Convert, token), "1");
            election.Services.AddDbContext<Plain>(options => ShopHost.AllowManyProviders(options).UseNpgsql(isReachable
                ? $"{ConnectionString};Pooling=false"
                : throw new TimeoutException("The database is starting.")));
        }
    }

    [Fact]
    public async Task Without_the_permission_to_create_its_table_the_store_decides_and_one_warning_says_so()
    {
        await MigrateAsync(Prices);
        await QueryAsync($"CREATE ROLE {Database} LOGIN PASSWORD 'x'; GRANT SELECT, UPDATE ON prices TO {Database}");

        var first = await StartAsync(Store, Add);
        var second = await StartAsync(Store, Add);

        Assert.Equal(10_000, await QueryAsync("SELECT cents FROM prices"));
        Assert.Single(first, line => line.Contains("recorded only in the store", StringComparison.Ordinal));
        Assert.DoesNotContain(second, line => line.Contains("job 'migrations'", StringComparison.Ordinal));

        void Add(ElectionBuilder election) => election.AddMigrations<NpgsqlDataSource>(ConvertAsync, "1").Services
            .AddSingleton(_ => NpgsqlDataSource.Create($"{ConnectionString};Username={Database};Password=x"));
    }

    [Fact]
    public async Task A_step_may_use_a_role_that_an_earlier_step_creates()
    {
        var grant = $"CREATE ROLE {Database} LOGIN PASSWORD 'x' SUPERUSER";

        await StartAsync(Store, election =>
        {
            election.Services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString));
            AddContext(election, $"{ConnectionString};Username={Database};Password=x");
            election.AddSqlMigrations(_ => [new("1.sql", $"{Prices}; {grant}")])
                .AddMigrations<Plain>((shop, token) => shop.Database.ExecuteSqlRawAsync(Convert, token), "1");
        });

        Assert.Equal(10_000, await QueryAsync("SELECT cents FROM prices"));
    }

    [Fact]
    public async Task Steps_for_two_databases_may_have_files_with_the_same_name()
    {
        await StartAsync(Store, election =>
        {
            SetConnectionStrings(election, ("shop", ConnectionString), ("billing", $"{ConnectionString}_billing"));
            election.AddSqlMigrations(_ => Files, options => options.Database = "shop")
                .AddSqlMigrations(_ => [new("1.sql", "CREATE TABLE bills ()")], step => step.Database = "billing");
        });

        Assert.Equal(0L, await Postgres.QueryAsync("SELECT count(*) FROM bills", $"{Database}_billing"));
    }

    [Fact]
    public async Task SQL_files_create_the_first_schema_of_their_search_path_with_any_store()
    {
        ReplicaConnectionString = $"{ConnectionString};Search Path=acme";

        await MigrateAsync(Prices);

        Assert.Equal(100, await QueryAsync("SELECT cents FROM acme.prices"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SQL_files_do_not_default_to_the_elections_database_beside_another_client(bool usesContext)
    {
        await using (var refused = Create(_ => { }))
        {
            _ = refused.WaitForAsync();
            await refused.UntilLoggedAsync($"also has a client for the database '{Database}'");
        }

        await using var named = Create(options => options.Database = "shop");
        await named.WaitForAsync();

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
        Assert.Equal(0L, await Postgres.QueryAsync("SELECT count(to_regclass('applied_migrations'))"));

        Replica Create(Action<SqlMigrationOptions> configure) => new("node", Store, election =>
        {
            election.UsePostgres("election").AddSqlMigrations(_ => Files, configure);
            SetConnectionStrings(election, ("election", Postgres.ConnectionString), ("shop", ConnectionString));
            if (usesContext)
                AddContext(election, ConnectionString);
            else
                election.Services.AddKeyedSingleton("shop", (_, _) => NpgsqlDataSource.Create(ConnectionString));
        });
    }

    [Fact]
    public async Task SQL_files_default_to_the_elections_database_if_the_other_client_uses_it_too()
    {
        await StartAsync(Store, election =>
        {
            election.UsePostgres("election").AddSqlMigrations(_ => Files);
            SetConnectionStrings(election, ("election", ConnectionString));
            AddContext(election, $"{ConnectionString};Application Name=shop");
        });

        Assert.Equal(100, await QueryAsync("SELECT cents FROM prices"));
    }

    [Fact]
    public async Task A_context_that_cannot_seed_during_a_backup_names_the_lock_and_its_holder()
    {
        await StartAsync(Store, Add);
        await using var backup = new NpgsqlConnection($"{ConnectionString};Application Name=pg_dump");
        await backup.OpenAsync();
        await using var share =
            new NpgsqlCommand("""BEGIN; LOCK "__EFMigrationsHistory" IN ACCESS SHARE MODE""", backup);
        await share.ExecuteNonQueryAsync();

        await using var blocked = new Replica("node", Store, Add);
        _ = blocked.WaitForAsync();

        await blocked.UntilLoggedAsync(
            "exclusive lock on \"__EFMigrationsHistory\" to migrate or to seed, but the session " +
            $"{backup.ProcessID} (user 'postgres', application 'pg_dump')");

        void Add(ElectionBuilder election) => election.AddMigrations<ShopContext>().Services.AddDbContext<ShopContext>(
            options => ShopHost.AllowManyProviders(options).UseNpgsql($"{ConnectionString};Command Timeout=3")
                .UseAsyncSeeding((_, _, _) => Task.CompletedTask));
    }

    private static async Task<IEnumerable<string>> StartAsync(IElectionStore store, Action<ElectionBuilder> add)
    {
        await using var replica = new Replica("node", store, add);
        await replica.WaitForAsync();
        return replica.Log;
    }

    private static async Task ConvertAsync(NpgsqlDataSource source, CancellationToken cancellationToken)
    {
        await using var command = source.CreateCommand(Convert);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private static void AddContext(ElectionBuilder election, string connectionString) =>
        election.Services.AddDbContext<Plain>(
            options => ShopHost.AllowManyProviders(options).UseNpgsql(connectionString));

    private static void SetConnectionStrings(ElectionBuilder election, params (string Name, string Value)[] strings)
    {
        var values = strings.ToDictionary(each => $"ConnectionStrings:{each.Name}", string? (each) => each.Value);
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        election.Services.AddSingleton<IConfiguration>(configuration);
    }

    private sealed class Plain(DbContextOptions<Plain> options) : DbContext(options);
}
