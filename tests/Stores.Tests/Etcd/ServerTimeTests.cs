using AspireElection.Stores.Etcd;
using AspireElection.Tests.Servers;
using AspireElection.Tests.Stores;
using AspireElection.Timing;

namespace AspireElection.Tests.Etcd;

/// <summary>
/// The etcd server provides the time to the second, and the node's clock only contributes the fraction.
/// </summary>
public sealed class ServerTimeTests(EtcdServer server) : EtcdTests(server)
{
    [Fact]
    public async Task The_fencing_token_is_based_on_the_server_time()
    {
        await using var store = new EtcdStore(
            EtcdOptions.Parse(Server.ConnectionString), new OffsetClock(TimeSpan.Zero, TimeSpan.FromHours(-5)));
        var grant = await Acquire(store, CreateCandidacy("node-1"));
        var reported = DateTimeOffset.FromUnixTimeMilliseconds(grant.Term.Token / 1000);
        Assert.InRange(reported, DateTimeOffset.UtcNow - WaitTimeout, DateTimeOffset.UtcNow.AddSeconds(1.01));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(-5)]
    public void The_server_time_is_accurate_to_a_second_if_the_node_clock_is_off_by_hours(int hours)
    {
        var clock = new OffsetClock(TimeSpan.Zero, TimeSpan.FromHours(hours));
        var time = new ServerTime(clock);
        var real = DateTimeOffset.UtcNow;
        time.Record(new DateTimeOffset(real.Ticks - real.Ticks % TimeSpan.TicksPerSecond, TimeSpan.Zero));
        var reported = DateTimeOffset.FromUnixTimeMilliseconds(time.Microseconds / 1000);
        Assert.InRange(reported, real.AddSeconds(-1.01), DateTimeOffset.UtcNow.AddSeconds(1.01));
    }
}
