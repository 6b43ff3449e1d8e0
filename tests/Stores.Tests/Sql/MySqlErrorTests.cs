using System.Data.Common;
using AspireElection.Fencing;

namespace AspireElection.Tests.Sql;

/// <summary>The messages of the SQL store on a misconfigured MySQL or MariaDB server.</summary>
public abstract class MySqlFamilyErrorTests(ServerDatabase database) : SqlTestBase(database)
{
    private string User => Table[..20];

    private string Login => $"User ID={User};Password=s3cret";

    [Theory]
    [InlineData("Password=s3cret", "Access denied", "check the user, the password")]
    [InlineData("Database=missing", "Unknown database", "create the database")]
    [InlineData("Database=", "No database selected", "correct its name in the connection string")]
    public async Task A_wrong_connection_string_is_reported_with_the_servers_message_and_a_remedy(
        string setting, string found, string remedy)
    {
        var message = await GetErrorAsync(Open(setting));
        Assert.Contains(found, message, StringComparison.Ordinal);
        Assert.Contains(remedy, message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_that_cannot_create_the_table_gets_a_script_after_which_the_election_works()
    {
        await CreateUserAsync();
        var store = Open(Login);

        await Database.QueryAsync((await GetErrorAsync(store)).Split("run: ")[1]);

        await Acquire(store, CreateCandidacy("node-1"));
    }

    [Fact]
    public async Task A_user_that_cannot_create_the_fence_table_gets_a_script_after_which_fenced_writes_work()
    {
        await CreateUserAsync();
        var (connection, term) = (DisposeAfterTest(Database.CreateConnection(Login)), new Term("e", new("n", "i"), 1));
        var options = new SqlFenceOptions { Table = Table };

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => SqlFencedTransaction.BeginAsync(connection, term, options));
        await Database.QueryAsync(error.Message.Split("run: ")[1]);

        await using var fenced = await SqlFencedTransaction.BeginAsync(connection, term, options);
        await fenced.CommitAsync();
        Assert.Equal(1, await Database.CountAsync(Table));
    }

    [Theory]
    [InlineData("read_only", 1, "connect to the primary")]
    [InlineData("autocommit", 0, "turn autocommit on")]
    public async Task An_unsuitable_server_is_refused_with_the_reason(string variable, int value, string remedy)
    {
        await Release(await Acquire(Open(), CreateCandidacy("node-0")));
        await CreateUserAsync();
        await Database.QueryAsync($"SET GLOBAL {variable} = {value}");
        try
        {
            Assert.Contains(remedy, await GetErrorAsync(Open(Login)), StringComparison.Ordinal);
        }
        finally
        {
            await Database.QueryAsync($"SET GLOBAL {variable} = {1 - value}");
        }

        ValueTask Release(Grant grant) => Open().ReleaseAsync(grant.Term, default);
    }

    [Theory]
    [InlineData("SET autocommit = 0", "turn autocommit on")]
    [InlineData("USE information_schema", "leads to information_schema instead of election")]
    public async Task Each_new_session_is_checked_before_it_writes(string initialization, string problem)
    {
        await Acquire(Open(), CreateCandidacy("node-0", election: "other"));
        await CreateUserAsync();
        // A small pool makes the store open a connection for each statement.
        var store = Open($"{Login};Pooling=false;Maximum Pool Size=1");
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        await Database.QueryAsync($"SET GLOBAL init_connect = '{initialization}'");
        try
        {
            var error = await Assert.ThrowsAsync<StoreUnavailableException>(
                () => store.RenewAsync(term, LongLease, default).AsTask());
            Assert.Contains(problem, error.Message, StringComparison.Ordinal);
        }
        finally
        {
            await Database.QueryAsync("SET GLOBAL init_connect = ''");
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_schema_change_ends_a_fenced_transaction_and_the_session_is_restored(int autocommit)
    {
        var connection = DisposeAfterTest(Database.CreateConnection());
        await connection.OpenAsync();
        await using var session = connection.CreateCommand();
        session.CommandText = $"CREATE TABLE {Table} (n int); SET autocommit = {autocommit}";
        await session.ExecuteNonQueryAsync();

        await using (var fenced = await SqlFencedTransaction.BeginAsync(connection, new(Election, new("n", "i"), 1)))
        {
            await Task.WhenAny(fenced.CreateCommand($"CREATE TABLE {Table}_2 (n int)").ExecuteNonQueryAsync());
            foreach (var later in (string[])[$"INSERT INTO {Table} VALUES (1)", $"DROP TABLE {Table}"])
                await Assert.ThrowsAnyAsync<DbException>(() => fenced.CreateCommand(later).ExecuteNonQueryAsync());
            await Assert.ThrowsAsync<InvalidOperationException>(() => fenced.CommitAsync());
        }

        Assert.Equal(0, await Database.CountAsync(Table));
        session.CommandText = $"INSERT INTO {Table} VALUES (1)";
        await session.ExecuteNonQueryAsync();
        Assert.Equal(autocommit, await Database.CountAsync(Table));
    }

    [Fact]
    public async Task A_frozen_server_fails_a_renewal_within_the_store_timeout_despite_unlimited_driver_timeouts()
    {
        var store = Open("Default Command Timeout=0;Connection Timeout=600");
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        database.Server.Freeze();
        try
        {
            // The server's threads stop a moment after the signal, so it may still answer a first renewal.
            await Until(
                async () => await TryRenewAsync(store, term).WaitAsync(WaitTimeout) is null, "a renewal times out");
        }
        finally
        {
            database.Server.Continue();
        }

        await Until(async () => await TryRenewAsync(store, term) == RenewAnswer.Renewed, "the lease is renewed again");
    }

    [Theory]
    [InlineData("NO_BACKSLASH_ESCAPES", false)]
    [InlineData("", true)]
    public async Task Backslashes_survive_if_the_server_and_the_driver_disagree_about_them(string mode, bool driver)
    {
        await Database.QueryAsync($"SET GLOBAL sql_mode = '{mode}'");
        try
        {
            var records = OpenAdapter($"Pooling=false;No Backslash Escapes={driver}");
            var first = await records.WriteAsync("a", @"\u0022", null, default);
            var second = await records.WriteAsync("b", "x", null, default);
            Assert.Equal(@"\u0022", (await records.ReadAsync("a", default))?.Value);

            await records.WriteManyAsync([new("a", @"'\", first!), new("b", @"\\", second!)], default);
            Assert.Equal(@"'\", (await records.ReadAsync("a", default))?.Value);
        }
        finally
        {
            await Database.QueryAsync("SET GLOBAL sql_mode = DEFAULT");
        }
    }

    [Fact]
    public async Task The_kept_connection_is_replaced_within_the_drivers_connection_lifetime()
    {
        await Acquire(Open(), CreateCandidacy("node-0", election: "other"));
        await CreateUserAsync();
        var store = Open($"{Login};Connection Lifetime=1");
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        var oldest = $"SELECT MIN(id) FROM information_schema.processlist WHERE user = '{User}'";
        var first = await Database.QueryAsync(oldest);

        await Until(
            async () => await TryRenewAsync(store, term) is not null &&
                !first!.Equals(await Database.QueryAsync(oldest)),
            "the first session has ended");
    }

    private Task<object?> CreateUserAsync() => Database.QueryAsync(
        $"CREATE USER '{User}'@'%' IDENTIFIED BY 's3cret'; GRANT SELECT, INSERT, UPDATE ON election.* TO '{User}'@'%'");
}

[Collection<SqlOnMariaDb>]
public sealed class MariaDbErrorTests(MariaDbDatabase database) : MySqlFamilyErrorTests(database);

[Collection<SqlOnMySql>]
public sealed class MySqlErrorTests(MySqlDatabase database) : MySqlFamilyErrorTests(database);
