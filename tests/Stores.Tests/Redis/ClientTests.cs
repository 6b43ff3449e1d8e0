using AspireElection.Stores.Redis;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;
using Microsoft.Extensions.Logging;
using NSubstitute;
using StackExchange.Redis;

namespace AspireElection.Tests.Redis;

/// <summary>Clients other than one plain multiplexer.</summary>
public sealed class ClientTests(RedisServer server) : RedisTests(server)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_group_is_refused(bool isWrapped)
    {
        await using var group = await ConnectionMultiplexer.ConnectGroupAsync([new(Server.ConnectionString, "east")]);

        var error = await Assert.ThrowsAsync<StoreUnavailableException>(
            () => Acquire(Store(isWrapped ? Wrap(group) : group), CreateCandidacy("node-1")));

        Assert.Contains("is a connection group", error.Message, StringComparison.Ordinal);
        Assert.False(await Admin.KeyExistsAsync(Key("seat")));
    }

    [Theory]
    [InlineData(true, ",serviceName=primary", 60, "a planned failover can elect two leaders")]
    [InlineData(true, "", 9, "replacing a dead connection takes four times")]
    [InlineData(true, "", 60, null)]
    [InlineData(false, "", 9, null)]
    public async Task A_safeguard_that_a_wrapper_disables_is_logged_once(
        bool isWrapped, string settings, int leaseSeconds, string? expected)
    {
        var log = new CapturingLogger(LogLevel.Warning);
        var client = isWrapped ? Wrap(await ConnectAsync(), settings) : await ConnectAsync();
        var options = new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromSeconds(leaseSeconds) };
        await using var node = new Candidate(Election, new RedisStore(client), options, log);

        await node.UntilLeadingAsync().WaitAsync(WaitTimeout);

        var warnings = log.Lines.Where(line => line.Contains("weaker than documented", StringComparison.Ordinal));
        if (expected is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(expected, Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_that_an_old_connection_delivers_late_does_not_overwrite_a_later_one()
    {
        var proxy = DisposeAfterTest(new TcpProxy(Server.Port));
        var delayed = await StoreAsync(Server.ConnectionString.Replace(
            $":{Server.Port}", $":{proxy.Port}", StringComparison.Ordinal));
        var (direct, term) = (await StoreAsync(), new Term(Election, new("node-1", "1"), 1));
        await delayed.WriteAsync(term, "key", "first", default);

        proxy.BlackHole();
        var second = delayed.WriteAsync(term, "key", "second", default).AsTask();
        await direct.WriteAsync(term, "key", "third", default);
        proxy.Heal();
        await second.WaitAsync(WaitTimeout);

        Assert.Equal("third", (await direct.ReadAsync(Election, "key", default))["key"]);
    }

    internal static IConnectionMultiplexer Wrap(IConnectionMultiplexer inner, string settings = "")
    {
        var wrapper = Substitute.For<IConnectionMultiplexer>();
        wrapper.Configuration.Returns(
            ConfigurationOptions.Parse(inner.Configuration).ToString(includePassword: true) + settings);
        wrapper.GetDatabase().ReturnsForAnyArgs(inner.GetDatabase());
        wrapper.GetSubscriber().ReturnsForAnyArgs(inner.GetSubscriber());
        wrapper.GetServers().Returns(_ => inner.GetServers());
        return wrapper;
    }
}
