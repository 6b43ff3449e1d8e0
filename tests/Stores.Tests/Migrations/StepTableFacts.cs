using System.Data.Common;
using System.Globalization;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using AspireElection.Tests.Sql;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Tests.Migrations;

/// <summary>A step with a version converts a price of 5 to cents, after another step has created the table.</summary>
public abstract class StepTableFacts(SqlDatabase database) : IAsyncLifetime
{
    private const string Table = "election_migration_steps";

    private bool _isSchemaBroken;
    private string? _duringFirstStep;

    private InProcessStore Store { get; set; } = new();

    public async ValueTask InitializeAsync() => await EmptyDatabaseAsync();

    public ValueTask DisposeAsync() => Store.DisposeAsync();

    [Fact]
    public async Task A_step_is_not_repeated_after_the_store_has_lost_its_data()
    {
        await StartAsync();

        await LoseStoreAsync();
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_step_runs_again_in_a_new_database()
    {
        await StartAsync();

        await EmptyDatabaseAsync();
        await StartAsync();
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_step_runs_in_a_new_database_even_if_the_first_start_has_failed_before_it()
    {
        await StartAsync();
        await EmptyDatabaseAsync();
        _isSchemaBroken = true;
        await FailAsync();

        _isSchemaBroken = false;
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Theory]
    [InlineData(500, "1")]
    [InlineData(5, "0")]
    public async Task A_restored_dump_is_refused_until_the_statement_from_the_error_decides(int price, string answer)
    {
        await StartAsync();
        await database.QueryAsync($"DROP TABLE {Table}");
        await database.QueryAsync($"UPDATE prices SET amount = {price}");

        var error = await FailAsync();
        Assert.Equal(price, await ReadPriceAsync());
        await DecideAsync(error, answer);
        await StartAsync();
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task Run_again_repeats_a_step_only_in_a_new_database()
    {
        await using var replica = Create("cents");
        await replica.WaitForAsync();

        await RunAgainAsync();
        Assert.Equal(500, await ReadPriceAsync());

        await EmptyDatabaseAsync();
        await RunAgainAsync();
        Assert.Equal(500, await ReadPriceAsync());

        async Task RunAgainAsync()
        {
            await replica.Node.RunJobAsync("migrations");
            await replica.WaitForAsync();
        }
    }

    [Fact]
    public async Task Run_again_does_not_decide_about_a_restored_dump()
    {
        await using var replica = Create("cents");
        await replica.WaitForAsync();
        await database.QueryAsync($"DROP TABLE {Table}");

        await replica.Node.RunJobAsync("migrations");

        await replica.UntilLoggedAsync("restoring an older dump");
        Assert.Equal(500, await ReadPriceAsync());
    }

    [Theory]
    [InlineData(500, "1")]
    [InlineData(5, "0")]
    public async Task A_step_that_returns_after_its_lease_was_lost_is_refused_until_the_statement_decides(
        int price, string answer)
    {
        await CreateSchemaAsync();
        var update = $"UPDATE prices SET amount = {price}";
        await using (var replica = await LoseLeaseAsync(() => database.QueryAsync(update)))
            await replica.UntilLoggedAsync("If the database has the step's changes");

        await LoseStoreAsync();
        var error = await FailAsync();
        Assert.Contains("may or may not have finished", error, StringComparison.Ordinal);
        Assert.Equal(price, await ReadPriceAsync());
        await DecideAsync(error, answer);
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_doubt_that_is_recorded_before_the_steps_turn_in_a_run_prevents_the_step()
    {
        await StartAsync();
        await database.QueryAsync($"DELETE FROM {Table}");
        await LoseStoreAsync();
        _duringFirstStep =
            $"INSERT INTO {Table} VALUES ('shop', 1, '{typeof(DbConnection)}', 0, 'it''s in cents', '1', 2)";

        Assert.Contains("may or may not have finished", await FailAsync(), StringComparison.Ordinal);
        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_doubt_that_is_recorded_after_the_successor_has_finished_the_step_refuses_nothing()
    {
        await using var replica = await LoseLeaseAsync(() => StartAsync());

        await replica.WaitForAsync();
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_success_that_only_the_store_has_is_copied_to_the_database()
    {
        await StartAsync();
        await database.QueryAsync($"DROP TABLE {Table}");
        await RemoveMarksAsync();

        await StartAsync();
        await LoseStoreAsync();
        await StartAsync();

        Assert.Equal(500, await ReadPriceAsync());
    }

    [Fact]
    public async Task A_step_that_receives_a_name_keeps_its_success_without_the_store()
    {
        await StartAsync(name: null);

        await LoseStoreAsync();
        await StartAsync(name: "cents");
        await LoseStoreAsync();
        await StartAsync(name: null);

        Assert.Equal(500, await ReadPriceAsync());
    }

    private async Task StartAsync(string? name = "it's in cents")
    {
        await using var replica = Create(name);
        await replica.WaitForAsync();
    }

    private async Task DecideAsync(string error, string answer)
    {
        var statement = error[error.IndexOf("INSERT", StringComparison.Ordinal)..];
        await database.QueryAsync(statement.Replace(", 1 FROM", $", {answer} FROM", StringComparison.Ordinal));
    }

    /// <summary>Starts a replica whose step loses the lease, awaits the given function, and returns.</summary>
    private async Task<Replica> LoseLeaseAsync(Func<Task> withoutLease)
    {
        var store = new InterceptedStore(Store);
        var replica = new Replica(
            "frozen",
            store,
            election => election.AddMigrations<DbConnection>(OutlastLeaseAsync, "1", "it's in cents")
                .Services.AddScoped(_ => database.CreateConnection()),
            options => options.LeaseDuration = TimeSpan.FromSeconds(3));
        _ = replica.WaitForAsync();
        await replica.UntilLoggedAsync("Check its data");
        return replica;

        async Task OutlastLeaseAsync(DbConnection connection, CancellationToken cancellationToken)
        {
            store.Failure = new StoreUnavailableException("It restarts.");
            await TimeProvider.System.PauseAsync(Timeout.InfiniteTimeSpan, cancellationToken);
            await withoutLease();
            store.Failure = null;
        }
    }

    private async Task<int> ReadPriceAsync() =>
        Convert.ToInt32(await database.QueryAsync("SELECT amount FROM prices"), CultureInfo.InvariantCulture);

    private async Task CreateSchemaAsync()
    {
        await database.QueryAsync("CREATE TABLE IF NOT EXISTS prices (amount int)");
        if (await database.CountAsync("prices") == 0)
            await database.QueryAsync("INSERT INTO prices VALUES (5)");

        if (_duringFirstStep is not null)
            await database.QueryAsync(_duringFirstStep);

        if (_isSchemaBroken)
            throw new InvalidOperationException("A later statement has failed.");
    }

    private static async Task ConvertAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await connection.OpenAsync(cancellationToken);
        await using var command = connection.CreateCommand();
        command.CommandText = "UPDATE prices SET amount = amount * 100";
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private async Task<string> FailAsync()
    {
        await using var replica = Create("it's in cents");
        _ = replica.WaitForAsync();
        string? error = null;
        await Wait.UntilAsync(
            async () => (error = (await replica.StateAsync())?.LastError) is not null, "the migrations fail");
        return error!;
    }

    private Replica Create(string? name) => new("node", Store, election =>
    {
        election.Services.AddScoped(_ => database.CreateConnection());
        election.AddMigrations<IServiceProvider>((_, _) => CreateSchemaAsync());
        if (name is null)
            election.AddMigrations<DbConnection>(ConvertAsync, "1");
        else
            election.AddMigrations<DbConnection>(ConvertAsync, "1", name);
    });

    private async Task EmptyDatabaseAsync()
    {
        await database.QueryAsync("DROP TABLE IF EXISTS prices");
        await database.QueryAsync($"DROP TABLE IF EXISTS {Table}");
    }

    private async Task LoseStoreAsync()
    {
        await Store.DisposeAsync();
        Store = new();
    }

    /// <summary>Leaves the record as a release without marks has written it.</summary>
    private async Task RemoveMarksAsync()
    {
        await using var migrator = new Candidate("shop.migrations", Store, new());
        var leadership = await migrator.UntilLeadingAsync();
        await Store.DeleteAsync(leadership.Term, "jobs/migrations/step-marks", default);
    }
}

public sealed class SqliteStepTableTests(SqliteDatabase database)
    : StepTableFacts(database), IClassFixture<SqliteDatabase>;

public sealed class MariaDbStepTableTests(MariaDbDatabase database)
    : StepTableFacts(database), IClassFixture<MariaDbDatabase>;

public sealed class PostgresStepTableTests(PooledPostgresDatabase database)
    : StepTableFacts(database), IClassFixture<PooledPostgresDatabase>;
