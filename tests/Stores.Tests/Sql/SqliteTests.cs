using AspireElection.Stores.Sql;
using Microsoft.Data.Sqlite;

namespace AspireElection.Tests.Sql;

[Collection<SqlOnSqlite>]
public sealed class SqliteTests(SqliteDatabase database) : SqlTestBase(database)
{
    private string NewFile => $"{new SqliteConnectionStringBuilder(Database.ConnectionString).DataSource}-{Table}";

    [Fact]
    public async Task A_missing_folder_is_reported() => Assert.Contains(
        "folder exists", await GetErrorAsync(Open($"Data Source={NewFile}/election.db")), StringComparison.Ordinal);

    [Fact]
    public async Task A_read_only_database_is_reported()
    {
        await Database.QueryAsync($"CREATE TABLE other_{Table} (n int)");
        Assert.Contains("needs write access", await GetErrorAsync(Open("Mode=ReadOnly")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_not_a_database_is_reported_and_left_unchanged()
    {
        var text = string.Concat(Enumerable.Repeat("Not a database.\n", 100));
        await File.WriteAllTextAsync(NewFile, text);

        Assert.Contains(
            "not a database", await GetErrorAsync(Open($"Data Source={NewFile}")), StringComparison.Ordinal);
        Assert.Equal(text, await File.ReadAllTextAsync(NewFile));
    }

    [Fact]
    public async Task A_long_write_transaction_fails_a_write_with_the_advice_to_use_a_separate_file()
    {
        var adapter = OpenAdapter($"Data Source={NewFile}");
        var version = await adapter.WriteAsync("key", "first", null, default);
        var application = DisposeAfterTest(Database.CreateConnection($"Data Source={NewFile};Pooling=False"));
        await application.OpenAsync();
        await using var transaction = await application.BeginTransactionAsync();

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => adapter.WriteAsync("key", "second", version, default).AsTask().WaitAsync(WaitTimeout));

        Assert.Contains("separate database file", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_does_not_keep_renewing_in_a_deleted_file()
    {
        var store = Open($"Data Source={NewFile}");
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;
        File.Delete(NewFile);

        Assert.Equal(RenewAnswer.Lost, await store.RenewAsync(term, LongLease, default));
    }

    [Fact]
    public async Task A_connection_that_the_application_has_already_opened_is_accepted()
    {
        await using var store = SqlStore.Create(() =>
        {
            var connection = Database.CreateConnection($"Data Source={NewFile};Pooling=False");
            connection.Open();
            return connection;
        });

        Assert.Equal(Election, (await Acquire(store, CreateCandidacy("node-1"))).Term.Election);
    }
}
