using AspireElection.Conformance;
using AspireElection.Stores.Postgres;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Postgres;

public sealed class UnixSocketTests : StoreTestBase
{
    [Fact]
    public async Task A_node_leads_and_writes_through_a_Unix_socket()
    {
        await using var server = PostgresServer.OnUnixSocket();
        await server.StartAsync();
        await using var store = new PostgresStore(server.ConnectionString, Clock);

        var grant = await Acquire(store, CreateCandidacy("node-1"));
        await store.AppendAsync(grant.Term, "log", "entry", 1, TestCancellation);

        Assert.Equal(["entry"], await store.ReadLogAsync(Election, "log", TestCancellation));
    }
}
