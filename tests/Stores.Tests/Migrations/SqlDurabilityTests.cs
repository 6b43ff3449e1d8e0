using AspireElection.Migrations;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Migrations;

/// <summary>Tests which commits of SQL files wait for the disk, and how many round trips the files take.</summary>
public sealed class SqlDurabilityTests(PostgresServer postgres) : SqlFileFacts(postgres)
{
    private const string Create = "CREATE TABLE commits (file int, mode text)";
    private const string Modes = "SELECT string_agg(mode, ' ' ORDER BY file) FROM commits";

    [Fact]
    public async Task Each_further_file_takes_one_round_trip()
    {
        await MigrateAsync(Create);

        var few = await CountRoundTripsAsync(files: 5);
        var many = await CountRoundTripsAsync(files: 5 + 45);

        Assert.InRange(many - few, 30, 45);
    }

    [Fact]
    public async Task With_nothing_pending_the_history_is_read_in_two_round_trips()
    {
        await MigrateAsync(Create);
        await using var proxy = new CountingProxy(Postgres.Port);
        await using var source = Npgsql.NpgsqlDataSource.Create($"{ConnectionString};Port={proxy.Port}");
        await using var connection = await source.OpenConnectionAsync();
        var before = proxy.RoundTrips;

        var applied = await AppliedMigrations.ReadAsync(connection, "shop", [], owner: null, default);

        Assert.Equal(["1.sql"], applied.Keys);
        Assert.Equal(2, proxy.RoundTrips - before);
    }

    [Theory]
    [InlineData(null, "off off on")]
    [InlineData("transaction", "on on on")]
    public async Task Only_the_last_commit_is_synchronous_unless_a_pooler_could_hide_a_crash(string? pool, string modes)
    {
        await using var pooler = pool is null ? null : await PgBouncer.StartAsync(Postgres, pool);
        await Postgres.QueryAsync($"CREATE DATABASE {Database}");
        ReplicaConnectionString = pooler is null ? null : $"{pooler.ConnectionString};Database={Database}";

        await MigrateAsync(Create, NoteMode(2), NoteMode(3), NoteMode(4));

        Assert.Equal(modes, await QueryAsync(Modes));
    }

    [Theory]
    [InlineData(true, "SELECT 1")]
    [InlineData(true, "SET synchronous_commit = off")]
    [InlineData(false, "SELECT 1 / 0")]
    [InlineData(false, SqlScript.Marker + "\nSELECT 1 / 0")]
    public async Task A_crash_after_the_run_has_ended_loses_no_applied_file(bool succeeds, string last)
    {
        // The WAL writer would otherwise flush an asynchronous commit before the crash.
        await Postgres.QueryAsync("ALTER SYSTEM SET wal_writer_delay = '10s'");
        await Postgres.QueryAsync("SELECT pg_reload_conf()");
        string[] files = [Create, NoteMode(2), NoteMode(3), last];
        await (succeeds ? (Task)MigrateAsync(files) : FailAsync(files));

        Postgres.Kill();
        await Postgres.RestartAsync(keepData: true);

        Assert.Equal("off off", await QueryAsync(Modes));
        Assert.Equal(succeeds ? 4L : 3L, await QueryAsync("SELECT count(*) FROM applied_migrations"));
    }

    [Fact]
    public async Task A_session_is_left_only_after_a_synchronous_write()
    {
        const string Audit = """
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO commits SELECT count(*), current_setting('synchronous_commit') FROM commits;
                RETURN NULL;
            END $$;
            CREATE TRIGGER noted AFTER UPDATE ON election_fence FOR EACH ROW EXECUTE FUNCTION note()
            """;

        await MigrateAsync($"{Create}; {Audit}", $"ALTER DATABASE {Database} SET work_mem = 777", "SELECT 1");

        Assert.Equal("off on on", await QueryAsync(Modes));
    }

    [Fact]
    public async Task A_file_whose_response_the_driver_rejects_is_not_committed()
    {
        await FailAsync(Create, "SELECT 1", $"{NoteMode(3)}; COPY commits TO stdout");

        Assert.Equal(0L, await QueryAsync("SELECT count(*) FROM commits"));
    }

    private static string NoteMode(int file) =>
        $"INSERT INTO commits VALUES ({file}, current_setting('synchronous_commit'))";

    private async Task<int> CountRoundTripsAsync(int files)
    {
        await using var proxy = new CountingProxy(Postgres.Port);
        ReplicaConnectionString = $"{ConnectionString};Port={proxy.Port}";
        await MigrateAsync([Create, .. Enumerable.Range(2, files).Select(NoteMode)]);
        return proxy.RoundTrips;
    }
}
