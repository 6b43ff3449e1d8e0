using AspireElection.Fencing;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests users and databases that were not set up for an election: what still works, and which errors are reported.
/// </summary>
public sealed class PermissionTests(PostgresServer server) : PostgresFacts(server), IClassFixture<PostgresServer>
{
    private const string Secret = "role-password";

    private readonly string _name = $"rights_{Guid.NewGuid():N}";
    private readonly TimeSpan _leaseDuration = TestLeases.Short;
    private bool _created;

    public override async ValueTask InitializeAsync()
    {
        await Server.QueryAsync($"CREATE ROLE {_name} LOGIN PASSWORD '{Secret}'");
        await Server.QueryAsync($"CREATE DATABASE {_name}");
        _created = true;
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (!_created)
            return;
        await Server.QueryAsync($"DROP DATABASE IF EXISTS {_name} WITH (FORCE)");
        await Server.QueryAsync($"DROP ROLE IF EXISTS {_name}");
    }

    [Fact]
    public async Task The_error_for_a_user_who_cannot_create_tables_names_the_missing_permission()
    {
        var refused = await GetAcquireErrorAsync(CreateStore(AsRole()));
        Assert.Contains("permission denied for schema public", refused, StringComparison.Ordinal);
        var fix = $"GRANT USAGE, CREATE ON SCHEMA \"public\" TO \"{_name}\"";
        Assert.Contains(fix, refused, StringComparison.Ordinal);
        await RunAsOwnerAsync(fix);
        await Acquire(CreateStore(AsRole()), CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task The_error_for_a_schema_that_the_user_may_not_create_ends_with_statements_that_fix_it()
    {
        var store = DisposeAfterTest(new PostgresStore(AsRole(), Clock) { Schema = "missing" });
        var refused = await GetAcquireErrorAsync(store);
        await RunAsOwnerAsync(refused[refused.IndexOf("CREATE SCHEMA", StringComparison.Ordinal)..]);
        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Fact, AlsoTimed]
    public async Task Permissions_on_the_existing_election_tables_are_sufficient_to_run_an_election()
    {
        var owner = CreateStore(AsOwner());
        await owner.ListAsync(Election, CancellationToken.None);
        Assert.Contains(
            "permission denied for table", await GetAcquireErrorAsync(CreateStore(AsRole())), StringComparison.Ordinal);
        await RunAsOwnerAsync($"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO {_name}");
        var store = CreateStore(AsRole());
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant, TimeSpan.FromSeconds(90)));
        await store.HeartbeatAsync(
            new Member(Election, grant.Term.Candidate, Role.Leader, 0, null, grant.Term.Token), CancellationToken.None);
        await store.WriteAsync(grant.Term, "key", "value", CancellationToken.None);
        await store.AppendAsync(grant.Term, "log", "entry", 1, CancellationToken.None);
        await store.AppendAsync(grant.Term, "log", "entry", 1, CancellationToken.None);
        await foreach (var sighting in store.ObserveAsync(Election, CancellationToken.None))
        {
            Assert.Equal("node-1", sighting.Leader?.NodeId);
            break;
        }

        Assert.Equal(1, await store.RemoveStaleAsync(Election, TimeSpan.Zero, CancellationToken.None));
        // A higher-priority candidate is preferred even if it connects as a different user.
        var next = Acquire(store, CreateCandidacy("node-2"));
        await UntilWaitingInTestDatabase(1);
        var better = Acquire(owner, CreateCandidacy("node-3", priority: 5));
        await UntilWaitingInTestDatabase(2);
        var released = Clock.GetTimestamp();
        await store.ReleaseAsync(grant.Term, CancellationToken.None);
        AssertPreferred("node-3", await await Task.WhenAny(better, next), released);
        Assert.False(better.IsCompleted && next.IsCompleted);
    }

    [Theory]
    [InlineData("SELECT 1")]
    [InlineData("DROP TABLE election_log")]
    public async Task An_election_marker_table_that_is_not_UNLOGGED_is_refused_with_the_SQL_to_fix_it(string before)
    {
        await CreateStore(AsOwner()).ListAsync(Election, CancellationToken.None);
        await RunAsOwnerAsync($"ALTER TABLE election_marker SET LOGGED; {before}");
        var refused = CreateStore(AsOwner());
        var message = await GetAcquireErrorAsync(refused);
        const string Fix = "ALTER TABLE election_marker SET UNLOGGED";
        Assert.EndsWith(Fix, message, StringComparison.Ordinal);
        await RunAsOwnerAsync(Fix);
        await Acquire(refused, CreateCandidacy("node-1"));
    }

    [Theory]
    [InlineData(
        "default_transaction_read_only = on",
        "in a read-only transaction (25006); connect to the primary, check whether its disk is full, " +
        "or remove default_transaction_read_only")]
    [InlineData(
        "search_path = nowhere",
        "create a schema of the user's search path, or set Search Path in the connection string")]
    public async Task A_role_setting_that_prevents_elections_is_named_in_the_error(string setting, string message)
    {
        await RunAsOwnerAsync($"GRANT CREATE ON SCHEMA public TO {_name}; ALTER ROLE {_name} SET {setting}");
        Assert.Contains(message, await GetAcquireErrorAsync(CreateStore(AsRole())), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_timeouts_of_the_database_role_do_not_end_a_lock_wait_a_term_or_a_waiter_registration()
    {
        await RunAsOwnerAsync($"GRANT CREATE ON SCHEMA public TO {_name}");
        // The role's timeouts are shorter than the time between two renewals, and long enough to open a session on a
        // busy machine.
        var leaseDuration = TimeSpan.FromSeconds(8);
        foreach (var limit in (string[])
        [
            "statement_timeout",
            "lock_timeout",
            "idle_session_timeout",
            "idle_in_transaction_session_timeout",
        ])
            await RunAsOwnerAsync($"ALTER ROLE {_name} SET {limit} = '2500ms'");
        var (one, two) = (CreateStore(AsRole()), CreateStore(AsRole()));
        var grant = await Acquire(one, CreateCandidacy("node-1", leaseDuration));
        var waiting = Acquire(two, CreateCandidacy("node-2", leaseDuration));
        using var cadence = new PeriodicTimer(leaseDuration / 3, Clock);
        while (Since(grant.AnchoredAt) < leaseDuration * 1.5 && await cadence.WaitForNextTickAsync())
        {
            Assert.Equal(RenewAnswer.Renewed, await Renew(one, grant, leaseDuration));
            await one.HeartbeatAsync(
                new Member(Election, grant.Term.Candidate, Role.Leader, 0, null, grant.Term.Token),
                CancellationToken.None);
        }

        await UntilWaitingInTestDatabase(1);
        await one.ReleaseAsync(grant.Term, CancellationToken.None);
        Assert.Equal("node-2", (await waiting).Term.Candidate.NodeId);
    }

    [Theory]
    [InlineData("serializable")]
    [InlineData("repeatable read")]
    public async Task A_user_with_a_stricter_isolation_level_loses_no_writes(string isolation)
    {
        await RunAsOwnerAsync(
            $"GRANT CREATE ON SCHEMA public TO {_name}; " +
            $"ALTER ROLE {_name} SET default_transaction_isolation = '{isolation}'");
        var store = CreateStore(AsRole());
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var next = Acquire(CreateStore(AsRole()), CreateCandidacy("node-2"));
        await Task.WhenAll(Enumerable.Range(0, 16).Select(async i =>
        {
            await store.WriteAsync(grant.Term, $"job-{i}", "done", CancellationToken.None);
            await store.AppendAsync(grant.Term, "log", $"{i}", 16, CancellationToken.None);
        }));
        Assert.Equal(16, (await store.ReadAsync(Election, "job-", CancellationToken.None)).Count);
        Assert.Equal(16, (await store.ReadLogAsync(Election, "log", CancellationToken.None)).Count);
        await using var database = NpgsqlDataSource.Create(AsRole());
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            await using var fenced = await PostgresFencedTransaction.BeginAsync(database, grant.Term, _leaseDuration);
            await fenced.CommitAsync();
        }));
        await UntilWaitingInTestDatabase(1);
        await store.ReleaseAsync(grant.Term, CancellationToken.None);
        Assert.True((await next).Term.Token > grant.Term.Token);
    }

    [Fact]
    public async Task Elections_work_on_a_server_that_does_not_expose_its_WAL_position()
    {
        await RunAsOwnerAsync($"""
            CREATE SCHEMA aurora AUTHORIZATION {_name};
            CREATE FUNCTION aurora.pg_current_wal_lsn() RETURNS pg_lsn LANGUAGE plpgsql AS
                $$ BEGIN RAISE feature_not_supported
                    USING MESSAGE = 'Function pg_current_wal_lsn() is currently not supported in Aurora'; END $$;
            ALTER ROLE {_name} SET search_path = aurora, pg_catalog
            """);
        var store = CreateStore(AsRole());
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        Assert.Equal(RenewAnswer.Renewed, await Renew(store, grant));
        var next = Acquire(CreateStore(AsRole()), CreateCandidacy("node-2"));
        await store.ReleaseAsync(grant.Term, CancellationToken.None);
        Assert.True((await next).Term.Token > grant.Term.Token);
    }

    [Fact, AlsoTimed]
    public async Task Failing_notifications_do_not_prevent_acquiring_or_releasing_a_lease()
    {
        // Simulate a server whose notification queue is full.
        await RunAsOwnerAsync($"""
            CREATE SCHEMA full_queue AUTHORIZATION {_name};
            CREATE FUNCTION full_queue.pg_notify(text, text) RETURNS void LANGUAGE plpgsql AS
                $$ BEGIN RAISE program_limit_exceeded
                    USING MESSAGE = 'too many notifications in the NOTIFY queue'; END $$;
            ALTER ROLE {_name} SET search_path = full_queue, pg_catalog
            """);
        var (one, two) = (CreateStore(AsRole()), CreateStore(AsRole()));
        for (var round = 0; round < 3; round++)
        {
            var grant = await Acquire(one, CreateCandidacy("node-1"));
            var next = Acquire(two, CreateCandidacy("node-2"));
            await Until(
                async () => (long)(await RunAsOwnerAsync("SELECT count(*) FROM full_queue.election_waiters"))! == 1,
                "one candidate is waiting");
            var released = Clock.GetTimestamp();
            await one.ReleaseAsync(grant.Term, CancellationToken.None);
            await two.ReleaseAsync((await next).Term, CancellationToken.None);
            TimingBounds.AssertAtMost(TimeSpan.FromSeconds(5), Since(released), "The handover without notifications");
        }
    }

    [Fact]
    public async Task A_user_table_with_the_name_of_an_election_table_is_reported()
    {
        await RunAsOwnerAsync("CREATE TABLE node_records (id int)");
        var refused = await GetAcquireErrorAsync(CreateStore(AsOwner()));
        Assert.Contains(
            "the table node_records exists and does not belong to the election; rename it, " +
            "or give the election a separate schema",
            refused,
            StringComparison.Ordinal);
        await using var separateStore = new PostgresStore(AsOwner(), Clock) { Schema = "of \"elections\"" };
        var grant = await Acquire(separateStore, CreateCandidacy("node-1"));
        await separateStore.WriteAsync(grant.Term, "key", "value", CancellationToken.None);
        Assert.Equal(
            1L,
            await RunAsOwnerAsync("SELECT count(*) FROM \"of \"\"elections\"\"\".election_ledger WHERE key = 'key'"));
    }

    [Theory]
    [InlineData("CONNECTION LIMIT 1", "(53300); raise max_connections")]
    [InlineData("PASSWORD 'another'", "password authentication failed")]
    public async Task A_user_who_can_no_longer_connect_gets_the_reason_and_the_leader_keeps_its_lease(
        string change, string message)
    {
        await RunAsOwnerAsync($"GRANT CREATE ON SCHEMA public TO {_name}");
        var leader = CreateStore(AsRole());
        var grant = await Acquire(leader, CreateCandidacy("node-1"));
        await RunAsOwnerAsync($"ALTER ROLE {_name} {change}");

        var refused = await GetAcquireErrorAsync(CreateStore(AsRole()));
        Assert.Contains(message, refused, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, refused, StringComparison.Ordinal);
        Assert.Equal(RenewAnswer.Renewed, await Renew(leader, grant));
    }

    [Fact]
    public async Task A_dropped_database_ends_the_term_immediately_and_is_reported()
    {
        var store = CreateStore(AsOwner());
        var renewRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var grant = await Acquire(store, CreateCandidacy("node-1", renewNow: renewRequested.SetResult));
        await Server.QueryAsync($"DROP DATABASE {_name} WITH (FORCE)");
        await renewRequested.Task.WaitAsync(WaitTimeout);
        Assert.Equal(RenewAnswer.Lost, await Renew(store, grant));
        Assert.Contains(
            "does not exist (3D000); create the database",
            await GetAcquireErrorAsync(CreateStore(AsOwner())),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Elections_with_the_same_name_in_two_schemas_each_have_a_leader()
    {
        await RunAsOwnerAsync("CREATE SCHEMA one; CREATE SCHEMA two");
        foreach (var schema in (string[])["one", "two"])
        {
            var leader = await Acquire(CreateStore($"{AsOwner()};Search Path={schema}"), CreateCandidacy("node-1"));
            var waiting = Acquire(CreateStore($"{AsOwner()};Search Path={schema}"), CreateCandidacy("node-2"));
            await Until(
                async () => await RunAsOwnerAsync($"SELECT count(*) FROM {schema}.election_waiters") is 1L,
                "one candidate is waiting");
            Assert.False(
                waiting.IsCompleted, $"Split brain in the schema {schema}: a second node leads beside {leader.Term}.");
        }
    }

    [Fact]
    public async Task Electing_in_an_existing_schema_requires_no_permission_on_the_database()
    {
        await RunAsOwnerAsync($"CREATE SCHEMA own AUTHORIZATION {_name}");
        await Acquire(
            DisposeAfterTest(new PostgresStore(AsRole(), Clock) { Schema = "own" }), CreateCandidacy("node-1"));
        Assert.Equal("node-1", await RunAsOwnerAsync("SELECT node_id FROM own.election_terms"));
    }

    [Theory]
    [InlineData("TRUNCATE election_marker")]
    [InlineData("DROP TABLE election_terms, election_marker, election_waiters")]
    public async Task A_session_keeps_acquiring_leases_after_its_tables_were_dropped_or_truncated(string dataLossSql)
    {
        var store = CreateStore(AsOwner());
        await store.ReleaseAsync(
            (await Acquire(store, CreateCandidacy("node-1", _leaseDuration))).Term, CancellationToken.None);
        await RunAsOwnerAsync(dataLossSql);
        await store.ReleaseAsync(
            (await Acquire(store, CreateCandidacy("node-2", _leaseDuration))).Term, CancellationToken.None);
        Assert.True((await Acquire(store, CreateCandidacy("node-3", _leaseDuration))).PreviousTermReleased);
    }

    [Fact]
    public async Task The_tables_of_an_older_version_are_sufficient_for_a_user_who_cannot_create_tables()
    {
        await CreateStore(AsOwner()).ListAsync(Election, CancellationToken.None);
        await RunAsOwnerAsync(
            "DROP TABLE election_waiters; GRANT SELECT, INSERT, UPDATE, " +
            $"DELETE ON ALL TABLES IN SCHEMA public TO {_name}");
        var store = CreateStore(AsRole());
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var next = Acquire(CreateStore(AsRole()), CreateCandidacy("node-2"));
        await Until(
            async () =>
                await QueryScalarAsync<long>(
                    "SELECT count(*) FROM pg_stat_activity WHERE usename = $1 AND application_name LIKE '%node-2' " +
                    "AND wait_event = 'advisory'",
                    _name) == 1,
            "one candidate is waiting");
        await store.ReleaseAsync(grant.Term, CancellationToken.None);
        Assert.True((await next).Term.Token > grant.Term.Token);
    }

    private string AsOwner() =>
        new NpgsqlConnectionStringBuilder(Server.ConnectionString) { Database = _name }.ConnectionString;

    private string AsRole() =>
        new NpgsqlConnectionStringBuilder(AsOwner()) { Username = _name, Password = Secret }.ConnectionString;

    private Task UntilWaitingInTestDatabase(int count) => Until(
        async () =>
            (long)(await RunAsOwnerAsync(
                CountWaitingSql.Replace("$1", $"'{Election}'", StringComparison.Ordinal)))! == count,
        $"{count} candidate(s) are waiting");

    private Task<object?> RunAsOwnerAsync(string sql) => Server.QueryAsync(sql, _name).WaitAsync(WaitTimeout);
}
