using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>Two applications that share an etcd and know nothing of each other.</summary>
public sealed class KeyPrefixTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task With_a_prefix_of_its_own_each_has_its_own_leader_and_nothing_lies_elsewhere()
    {
        var options = EtcdOptions.Parse(Server.ConnectionString);
        await using var shop = new EtcdStore(options.WithPrefix("shop:"), BootClock.Instance);
        await using var bank = new EtcdStore(options.WithPrefix("bank:"), BootClock.Instance);
        var held = await shop.AcquireAsync(Stand("a"), Ending);
        await bank.AcquireAsync(Stand("b"), Ending);
        await shop.HeartbeatAsync(new Member(Election, new CandidateId("a", "1"), Role.Leader, 0, null, 0), Ending);
        await shop.WriteAsync(held.Term, "key", "value", Ending);
        Assert.Equal("value", (await shop.ReadAsync(Election, "k", Ending))["key"]);
        Assert.Empty(await bank.ListAsync(Election, Ending));

        var waiting = shop.AcquireAsync(Stand("c"), Ending).AsTask();
        await Task.WhenAny(waiting, Task.Delay(TimeSpan.FromMilliseconds(200)));
        await shop.ReleaseAsync(held.Term, Ending);
        await waiting.WaitAsync(Bound);

        using var calls = new EtcdCalls(options, BootClock.Instance);
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var found = await EtcdFacts.AskAsync(calls, (connection, head) => connection.Keys.RangeAsync(all, head));
        Assert.NotEmpty(found.Kvs);
        Assert.All(found.Kvs, k => Assert.Matches("^(shop|bank):", k.Key.ToStringUtf8()));
    }

    [Theory]
    [InlineData("shop/")]
    [InlineData("shop")]
    [InlineData("a|b:")]
    [InlineData("election:")]
    public void A_prefix_that_could_be_taken_for_an_election_is_refused(string prefix) =>
        Assert.Throws<ArgumentException>(() => EtcdOptions.Parse("http://localhost").WithPrefix(prefix));
}
