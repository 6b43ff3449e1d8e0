using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;
using Npgsql;

namespace AspireElection.Tests.Postgres;

/// <summary>Trimmed applications use a slim data source, which supports no arrays by default.</summary>
[Collection(SharedPostgres.Name)]
public sealed class SlimDataSourceTests(PostgresServer server) : PostgresFacts(server)
{
    [Fact]
    public async Task A_data_source_without_arrays_supports_leases_members_and_the_ledger()
    {
        var source = DisposeAfterTest(new NpgsqlSlimDataSourceBuilder(Server.ConnectionString).Build());
        var store = DisposeAfterTest(new PostgresStore(source, Clock));
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;

        await store.AppendAsync(term, "log", "first", 10, TestCancellation);
        await store.HeartbeatAsync(
            new Member(Election, term.Candidate, Role.Leader, 0, null, term.Token), TestCancellation);
        await store.AppendAsync(term, "log", "second", 10, TestCancellation);

        Assert.Equal(term.Candidate, Assert.Single(await store.ListAsync(Election, TestCancellation)).Id);
        Assert.Equal(["first", "second"], await store.ReadLogAsync(Election, "log", TestCancellation));
    }
}
