using AspireElection.Stores.Etcd;
using AspireElection.Stores.Tests.Servers;
using AspireElection.Timing;

namespace AspireElection.Stores.Tests.Etcd;

/// <summary>A server tells the second, the node's clock what is in it, and no more.</summary>
public sealed class ServerTimeTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task A_term_is_numbered_by_the_time_of_the_server()
    {
        await using var store = new EtcdStore(EtcdOptions.Parse(Server.ConnectionString), new OffsetClock(TimeSpan.Zero, TimeSpan.FromHours(-5)));
        var grant = await Acquire(store, Stand("node-1"));
        var told = DateTimeOffset.FromUnixTimeMilliseconds(grant.Term.Token / 1000);
        Assert.InRange(told, DateTimeOffset.UtcNow - Bound, DateTimeOffset.UtcNow.AddSeconds(1.01));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(-5)]
    public void A_node_whose_clock_is_wrong_by_hours_is_wrong_by_less_than_a_second(int hours)
    {
        var clock = new OffsetClock(TimeSpan.Zero, TimeSpan.FromHours(hours));
        var time = new ServerTime(clock);
        var real = DateTimeOffset.UtcNow;
        time.Hear(new DateTimeOffset(real.Ticks - real.Ticks % TimeSpan.TicksPerSecond, TimeSpan.Zero));
        var told = DateTimeOffset.FromUnixTimeMilliseconds(time.Microseconds / 1000);
        Assert.InRange(told, real.AddSeconds(-1.01), DateTimeOffset.UtcNow.AddSeconds(1.01));
    }
}
