using AspireElection.Conformance;
using AspireElection.Stores.Sql;

namespace AspireElection.Tests.Sql;

/// <summary>Base class for tests of the SQL store. Each test has a separate table.</summary>
public abstract class SqlTestBase(SqlDatabase database) : StoreTestBase
{
    protected SqlDatabase Database => database;

    protected string Table { get; } = SqlDatabase.NewName();

    protected IElectionStore Open(string settings = "", string? schema = null) => DisposeAfterTest(
        SqlStore.Create(() => database.CreateConnection(settings), new() { Table = Table, Schema = schema }));

    /// <summary>
    /// Opens the adapter alone. The engine waits only briefly for the adapter's explanation of a timeout, so a busy
    /// machine could replace it with the general one.
    /// </summary>
    private protected SqlRecordStore OpenAdapter(string settings) => DisposeAfterTest(new SqlRecordStore(
        SqlTarget.Inspect(() => database.CreateConnection(settings), null), new() { Table = Table }));

    /// <summary>Returns the message with which a campaign fails, which must be one line without the password.</summary>
    protected async Task<string> GetErrorAsync(IElectionStore store, string secret = "s3cret")
    {
        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => Acquire(store, CreateCandidacy("node-1")));
        Assert.StartsWith($"sql ({database.Kind} at ", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
        Assert.DoesNotContain(secret, error.ToString(), StringComparison.Ordinal);
        return error.Message;
    }
}
