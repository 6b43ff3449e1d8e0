using System.Data;
using System.Data.Common;
using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Servers;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace AspireElection.Tests.EntityFrameworkCore;

/// <summary>Elections on the PostgreSQL database of a context. Each test starts without that database.</summary>
public sealed class PostgresContextTests(PostgresServer postgres) : IClassFixture<PostgresServer>
{
    private readonly string _database = $"shop_{Guid.NewGuid():N}";

    private string ConnectionString => $"{postgres.ConnectionString};Database={_database}";

    [Theory]
    [InlineData("pool with retries")]
    [InlineData("data source")]
    [InlineData("registered data source")]
    [InlineData("configured data source")]
    [InlineData("named connection string")]
    public async Task Three_replicas_create_the_database_migrate_once_and_elect_one_leader(string registration)
    {
        await using var source = NpgsqlDataSource.Create(ConnectionString);
        await using ShopHost a = Create(), b = Create(), c = Create();
        ShopHost[] hosts = [a, b, c];

        await Task.WhenAll(hosts.Select(host => host.MigrateAsync()));
        await Task.WhenAll(hosts.Select(host => host.StartAsync()));

        await a.UntilAsync(() => hosts.All(host => host.Node.Leader is not null), "all know the leader");
        await a.UntilAsync(() => hosts.Count(host => host.Node.IsLeader) == 1, "one leads");
        Assert.Single(hosts, host => host.Log.Contains("Applying migration", StringComparison.Ordinal));
        Assert.DoesNotContain("election_records", a.Log + b.Log + c.Log, StringComparison.Ordinal);

        ShopHost Create() => new(election =>
        {
            var services = election.AddMigrations<ShopContext>().Services;
            _ = registration switch
            {
                "pool with retries" => services.AddDbContextPool<ShopContext>(options =>
                    options.UseNpgsql(ConnectionString, npgsql => npgsql.EnableRetryOnFailure())),
                "data source" => services.AddDbContextFactory<ShopContext>(options => options.UseNpgsql(source)),
                "registered data source" => services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString))
                    .AddDbContext<ShopContext>(options => options.UseNpgsql()),
                "configured data source" => services.AddDbContext<ShopContext>(options => options.UseNpgsql(
                    $"{ConnectionString};Password=",
                    npgsql => npgsql.ConfigureDataSource(
                        builder => builder.ConnectionStringBuilder.Password = postgres.Password))),
                _ => services.AddDbContext<ShopContext>((provider, options) =>
                {
                    provider.GetRequiredService<Microsoft.Extensions.Configuration.IConfiguration>()["shop"] =
                        ConnectionString;
                    options.UseNpgsql("Name=shop");
                }),
            };
        });
    }

    [Fact]
    public async Task Connections_that_the_application_creates_for_each_context_are_returned_to_the_pool()
    {
        await using var source = NpgsqlDataSource.Create($"{postgres.ConnectionString};Maximum Pool Size=2");
        await using var host = new ShopHost(database: options => options.UseNpgsql(source.CreateConnection()));
        var term = await host.LeadAsync();

        for (var write = 0; write < 5; write++)
            await host.Node.Store.WriteAsync(term, "key", "value", default);

        Assert.Null(host.Node.StoreError);
    }

    [Fact]
    public async Task Without_migrations_a_missing_database_is_reported_until_the_application_creates_it()
    {
        await using var host = new ShopHost(database: options => options.UseNpgsql(ConnectionString));
        await host.StartAsync();

        await host.UntilAsync(() => host.Node.StoreError is not null, "the store reports an error");
        Assert.Contains("does not exist; create the database", host.Node.StoreError, StringComparison.Ordinal);
        Assert.DoesNotContain("An error occurred using the connection", host.Log, StringComparison.Ordinal);

        Assert.True(await host.WithContextAsync(db => db.Database.EnsureCreatedAsync()));
        await host.UntilLeaderAsync();
        Assert.Equal(0, await host.WithContextAsync(db => db.Orders.CountAsync()));
    }

    [Fact]
    public async Task A_request_for_the_migrations_recreates_a_dropped_database_that_holds_the_election()
    {
        // The store grants no lease for one lease duration after its table was dropped.
        await using var host = new ShopHost(
            options => options.UseNpgsql(ConnectionString),
            election => election.AddMigrations<ShopContext>().Services
                .PostConfigureAll<ElectionOptions>(options => options.LeaseDuration = TimeSpan.FromSeconds(5)));
        await host.MigrateAsync();
        await host.LeadAsync();
        await postgres.QueryAsync($"DROP DATABASE {_database} WITH (FORCE)");

        await host.Node.RunJobAsync("migrations");
        await host.MigrateAsync();

        Assert.Equal(0, await host.WithContextAsync(db => db.Orders.CountAsync()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task EnsureCreated_fills_a_database_once_whether_or_not_the_election_has_tables_there(bool hasTables)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await using var host = new ShopHost(database: options => options.UseNpgsql(ConnectionString));
        if (hasTables)
            await host.LeadAsync();

        Assert.True(await host.WithContextAsync(db => db.Database.EnsureCreatedAsync()));
        Assert.False(await host.WithContextAsync(db => db.Database.EnsureCreatedAsync()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task EnsureCreated_as_a_migration_step_creates_the_tables(bool usesPostgresStore)
    {
        await using var host = new ShopHost(options => options.UseNpgsql(ConnectionString), election =>
        {
            if (usesPostgresStore)
                election.UsePostgres(options => options.ConnectionString = ConnectionString);
            election.AddMigrations<ShopContext>((db, token) => db.Database.EnsureCreatedAsync(token));
        });

        await host.MigrateAsync();

        Assert.Equal(0, await host.WithContextAsync(db => db.Orders.CountAsync()));
    }

    [Fact]
    public async Task EnsureCreated_creates_the_tables_after_SQL_files_that_have_created_none()
    {
        await using var host = new ShopHost(options => options.UseNpgsql(ConnectionString), election =>
        {
            election.Services.AddSingleton(_ => NpgsqlDataSource.Create(ConnectionString));
            election.AddSqlMigrations(_ => [new SqlMigration("001_schema.sql", "CREATE SCHEMA reports")])
                .AddMigrations<ShopContext>((db, token) => db.Database.EnsureCreatedAsync(token));
        });

        await host.MigrateAsync();

        Assert.Equal(0, await host.WithContextAsync(db => db.Orders.CountAsync()));
    }

    [Theory]
    [InlineData("postgres://shop:hunter2@localhost/shop?sslmode=require", "scoped", true)]
    [InlineData("postgres://shop:hunter2@localhost/shop?sslmode=require", "scoped", false)]
    [InlineData("postgres://shop:hunter2@localhost/shop?sslmode=require", "pool", true)]
    [InlineData("postgres://shop:hunter2@localhost/shop?sslmode=require", "pooled factory", false)]
    [InlineData("Host=localhost;Password=a;hunter2=b", "scoped", true)]
    [InlineData("Host=localhost;Password=a;hunter2=b", "scoped", false)]
    [InlineData("Host=localhost;Password=a;hunter2=b", "pool", false)]
    [InlineData("Host=localhost;Password=a;hunter2=b", "pooled factory", true)]
    public async Task A_context_that_builds_its_data_source_from_an_invalid_string_fails_the_start_without_a_secret(
        string invalid, string registration, bool electsOnContext)
    {
        Action<DbContextOptionsBuilder> use = options => options.UseNpgsql(invalid, o => o.MapEnum<DayOfWeek>());
        await using var host = new ShopHost(election =>
        {
            _ = registration switch
            {
                "pool" => election.Services.AddDbContextPool<ShopContext>(use),
                "pooled factory" => election.Services.AddPooledDbContextFactory<ShopContext>(use),
                _ => election.Services.AddDbContext<ShopContext>(use),
            };
            if (!electsOnContext)
                election.UseStore(new InProcessStore()).AddMigrations<ShopContext>();
        });

        var error = await Assert.ThrowsAnyAsync<Exception>(host.StartAsync);

        Assert.DoesNotContain("hunter2", error + host.Log, StringComparison.Ordinal);
        Assert.Contains("The driver rejected the context's connection string", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task EnsureCreated_still_leaves_a_database_alone_that_has_a_table_with_a_similar_name()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await postgres.QueryAsync("CREATE TABLE election_results (votes int)", _database);
        await using var host = new ShopHost(database: options => options.UseNpgsql(ConnectionString));

        Assert.False(await host.WithContextAsync(db => db.Database.EnsureCreatedAsync()));
    }

    [Fact]
    public async Task A_user_that_cannot_create_the_database_gets_an_error_and_continues_when_it_exists()
    {
        await postgres.QueryAsync("CREATE ROLE limited LOGIN PASSWORD 'hunter2'");
        await using var host = new ShopHost(
            options => options.UseNpgsql($"{ConnectionString};Username=limited;Password=hunter2"),
            election => election.AddMigrations<ShopContext>());
        var migrated = host.MigrateAsync();

        await host.UntilAsync(
            () => host.Log.Contains("allow the user to create databases", StringComparison.Ordinal), "it is logged");
        await postgres.QueryAsync($"CREATE DATABASE {_database} OWNER limited");

        await migrated;
        Assert.DoesNotContain("hunter2", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_that_all_contexts_share_is_not_used()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await using var shared = new NpgsqlConnection(ConnectionString);
        await shared.OpenAsync();
        await using var transaction = await shared.BeginTransactionAsync();

        await using (var host = new ShopHost(database: options => options.UseNpgsql(shared)))
            await host.LeadAsync();

        Assert.Equal(ConnectionState.Open, shared.State);
        await transaction.RollbackAsync();
        Assert.Equal(true, await postgres.QueryAsync("SELECT count(*) > 0 FROM election_records", _database));
    }

    [Fact]
    public async Task Connection_interceptors_apply_and_every_context_is_disposed()
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        var interceptor = new PasswordInterceptor(ConnectionString);
        // A small pool makes the store open a connection for each statement.
        var host = new ShopHost(database: options =>
            options.UseNpgsql($"{ConnectionString};Password=;Maximum Pool Size=5").AddInterceptors(interceptor));

        await using (host)
        {
            await host.LeadAsync();
            await host.StopAsync();
        }

        await host.UntilAsync(() => interceptor.Undisposed == 0, "all connections are disposed");
    }

    [Fact]
    public async Task An_election_does_not_follow_its_context_to_another_database()
    {
        var connectionString = ConnectionString;
        await using var host = new ShopHost(database: options => options.UseNpgsql(connectionString));
        _ = host.Node;
        connectionString = postgres.ConnectionString;

        await host.StartAsync();

        await host.UntilAsync(() => host.Node.StoreError is not null, "the store reports an error");
        Assert.Contains("an election needs one database", host.Node.StoreError, StringComparison.Ordinal);
        Assert.False(host.Node.IsLeader);
    }

    [Theory]
    [InlineData("database", true)]
    [InlineData("database", false)]
    [InlineData("server", true)]
    [InlineData("schema", true)]
    public async Task An_election_starts_where_an_interceptor_chooses_and_does_not_follow_it(
        string change, bool hasPlaceholder)
    {
        await postgres.QueryAsync($"CREATE DATABASE {_database}");
        await postgres.QueryAsync("CREATE SCHEMA tenant", _database);
        // A small pool makes the store open a connection for each statement.
        var tenant = new ChoosingInterceptor($"{ConnectionString};Maximum Pool Size=5");
        await using var host = new ShopHost(election => election.Services.AddDbContextPool<ShopContext>(options =>
            options.UseNpgsql(hasPlaceholder ? "Host=127.0.0.1;Database=none;Maximum Pool Size=5" : null)
                .AddInterceptors(tenant)));
        var term = await host.LeadAsync();

        tenant.Statement = change == "schema" ? "SET search_path = tenant" : null;
        tenant.ConnectionString += change switch
        {
            "database" => ";Database=postgres",
            "server" => ";Host=127.0.0.1,127.0.0.1",
            _ => null,
        };
        Exception? error = null;
        await Wait.UntilAsync(
            async () =>
            {
                await postgres.QueryAsync(
                    $"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{_database}'");
                // The first attempts fail on the pool's terminated connections.
                for (var attempt = 0; attempt < 10 && !IsRefusal(error); attempt++)
                {
                    error = await Record.ExceptionAsync(
                        () => host.Node.Store.WriteAsync(term, "key", "value", default).AsTask());
                }

                return IsRefusal(error);
            },
            "the store refuses the connection");

        Assert.IsType<DBNull>(
            await postgres.QueryAsync("SELECT to_regclass('tenant.election_records')::text", _database));

        static bool IsRefusal(Exception? error) =>
            error?.Message.Contains("an election needs one database", StringComparison.Ordinal) == true;
    }

    private sealed class PasswordInterceptor(string connectionString) : DbConnectionInterceptor
    {
        private int _undisposed;

        public int Undisposed => Volatile.Read(ref _undisposed);

        public override DbConnection ConnectionCreated(ConnectionCreatedEventData eventData, DbConnection result)
        {
            Interlocked.Increment(ref _undisposed);
            return result;
        }

        public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
            DbConnection connection,
            ConnectionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            connection.ConnectionString = connectionString;
            return new(result);
        }

        public override Task ConnectionDisposedAsync(DbConnection connection, ConnectionEndEventData eventData)
        {
            Interlocked.Decrement(ref _undisposed);
            return Task.CompletedTask;
        }
    }
}
