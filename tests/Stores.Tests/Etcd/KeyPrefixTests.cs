using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Timing;
using Etcdserverpb;
using Google.Protobuf;

namespace AspireElection.Tests.Etcd;

/// <summary>Tests independent applications that share one etcd.</summary>
public sealed class KeyPrefixTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task Stores_with_different_key_prefixes_elect_separate_leaders_and_write_only_prefixed_keys()
    {
        var options = EtcdOptions.Parse(Server.ConnectionString);
        await using var shop = new EtcdStore(WithPrefix(options.Endpoints, "shop:"), BootClock.Instance);
        await using var bank = new EtcdStore(WithPrefix(options.Endpoints, "bank:"), BootClock.Instance);
        var held = await shop.AcquireAsync(CreateCandidacy("a"), TestCancellation);
        await bank.AcquireAsync(CreateCandidacy("b"), TestCancellation);
        await shop.HeartbeatAsync(
            new Member(Election, new CandidateId("a", "1"), Role.Leader, 0, null, 0), TestCancellation);
        await shop.WriteAsync(held.Term, "key", "value", TestCancellation);
        Assert.Equal("value", (await shop.ReadAsync(Election, "k", TestCancellation))["key"]);
        Assert.Empty(await bank.ListAsync(Election, TestCancellation));

        var waiting = shop.AcquireAsync(CreateCandidacy("c"), TestCancellation).AsTask();
        await Task.WhenAny(waiting.WaitAsync(TimeSpan.FromMilliseconds(200)));
        await shop.ReleaseAsync(held.Term, TestCancellation);
        await waiting.WaitAsync(WaitTimeout);

        using var client = new EtcdClient(options, BootClock.Instance);
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var found = await EtcdHelpers.SendAsync(client, (connection, callOptions) =>
            connection.Keys.RangeAsync(all, callOptions));
        Assert.NotEmpty(found.Kvs);
        Assert.All(found.Kvs, k => Assert.Matches("^(shop|bank):", k.Key.ToStringUtf8()));
    }

    [Theory]
    [InlineData("shop/")]
    [InlineData("shop")]
    [InlineData("a|b:")]
    [InlineData("election:")]
    public void A_prefix_that_could_collide_with_election_keys_is_rejected(string prefix) =>
        Assert.Throws<ArgumentException>(() => WithPrefix([new("http://localhost")], prefix));

    private static EtcdOptions WithPrefix(IReadOnlyList<Uri> endpoints, string prefix) =>
        new() { Endpoints = endpoints, KeyPrefix = prefix };
}
