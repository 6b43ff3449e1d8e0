using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>
/// Tests the error messages for a server that rejects the connection or is unavailable. Each is one line, gives advice,
/// and omits the password.
/// </summary>
[Collection(SharedPostgres.Name)]
public sealed class ErrorTests(PostgresServer server) : PostgresFacts(server)
{
    private const string Secret = "not-the-password";

    [Fact]
    public async Task A_wrong_password_is_reported_without_revealing_it()
    {
        var message = await GetErrorMessageAsync(s => s.Password = Secret);
        Assert.Contains(
            "password authentication failed for user \"postgres\" (28P01); correct the password",
            message,
            StringComparison.Ordinal);
        Assert.Contains($":{Server.Port}", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_error_for_a_missing_database_names_the_database() =>
        Assert.Contains(
            "database 'absent'", await GetErrorMessageAsync(s => s.Database = "absent"), StringComparison.Ordinal);

    [Fact]
    public async Task The_error_for_an_unreachable_server_names_its_address()
    {
        using var absent = new RefusingPort();
        Assert.Contains(
            $"127.0.0.1:{absent.Port},",
            await GetErrorMessageAsync(s => (s.Host, s.Port) = ("127.0.0.1", absent.Port)),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_source_that_hides_its_password_works_and_is_not_disposed_with_the_store()
    {
        await using var source = NpgsqlDataSource.Create(Server.ConnectionString);
        Assert.DoesNotContain(Server.Password, source.ConnectionString, StringComparison.Ordinal);
        await using var store = new PostgresStore(source, Clock);
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await store.ReleaseAsync(grant.Term, CancellationToken.None);
        await store.DisposeAsync();
        await using var alive = source.CreateCommand("SELECT 1");
        Assert.Equal(1, await alive.ExecuteScalarAsync());
    }

    private async Task<string> GetErrorMessageAsync(Action<NpgsqlConnectionStringBuilder> change)
    {
        var settings = new NpgsqlConnectionStringBuilder(Server.ConnectionString);
        change(settings);
        var password = settings.Password!;
        await using var store = new PostgresStore(settings.ConnectionString, Clock);
        var acquire =
            await Assert.ThrowsAsync<StoreUnavailableException>(() => Acquire(store, CreateCandidacy("node-1")));
        var list = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => store.ListAsync(Election, CancellationToken.None).AsTask().WaitAsync(WaitTimeout));
        var observe = await Assert.ThrowsAsync<StoreUnavailableException>(async () =>
        {
            await foreach (var _ in store.ObserveAsync(Election, CancellationToken.None))
                Assert.Fail("ObserveAsync returned a result instead of throwing.");
        });
        Assert.DoesNotContain(password, acquire.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain('\n', acquire.Message);
        Assert.Equal(acquire.Message, list.Message);
        Assert.Equal(acquire.Message, observe.Message);
        return acquire.Message;
    }
}
