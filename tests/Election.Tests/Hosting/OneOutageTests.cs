using System.Threading.Channels;
using AspireElection.Hosting;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Hosting;

/// <summary>An outage is logged once when it starts, and once when it has really ended.</summary>
public sealed class OneOutageTests : SimulatedHostTests
{
    private const string Start = "store is unavailable";
    private const string End = "available again";

    private static readonly TimeSpan LeaseDuration = Replica.DefaultLeaseDuration;

    [Theory]
    [InlineData(5)]
    [InlineData(15)]
    [InlineData(50)]
    public void Paused_renewals_are_one_outage(int seconds) => Run(async () =>
    {
        using var faults = new InjectedFaults(World.Clock);
        await using var leader = await StartLeaderAsync(new FaultInjectingStore(new InterceptedStore(Store), faults));
        await using var follower = await StartAsync("two", Store);

        faults.Pause(TimeSpan.FromSeconds(seconds));
        await World.DelayAsync(TimeSpan.FromSeconds(seconds - 0.1));
        Assert.Equal((1, 0), (Count(leader, Start), Count(leader, End)));

        await World.DelayAsync(LeaseDuration * 1.5);
        Assert.Equal((1, 1), (Count(leader, Start), Count(leader, End)));
        Assert.Null(leader.Node.StoreError);
        Assert.Equal(0, Count(follower, Start));
    });

    [Fact]
    public void A_lease_that_the_store_gives_up_locally_ends_no_outage() => Run(async () =>
    {
        var store = new InterceptedStore(Store);
        await using var leader = await StartLeaderAsync(store);
        var cutOff = new StoreUnavailableException("Cut off.");
        store.OnRenew = (_, _) => throw cutOff;
        store.OnAcquire = _ => throw cutOff;
        store.OnHeartbeat = () => throw cutOff;
        await Poll.UntilAsync(() => Count(leader, Start) > 0, "the outage starts");

        store.OnRenew = (_, _) => ValueTask.FromResult(RenewAnswer.Lost);
        await World.DelayAsync(LeaseDuration * 2);

        Assert.Equal((1, 0), (Count(leader, Start), Count(leader, End)));
    });

    [Fact]
    public void A_lease_that_expires_locally_ends_no_outage() => Run(async () =>
    {
        await using var leader = await StartLeaderAsync(Store);
        var sightings = Channel.CreateUnbounded<Sighting>(new() { AllowSynchronousContinuations = true });
        var store = new InterceptedStore(Store) { OnObserve = _ => sightings.Reader.ReadAllAsync() };
        await using var follower = await StartAsync("two", store);
        using var closing = new Undo(() => sightings.Writer.Complete());
        sightings.Writer.TryWrite(new Sighting(leader.Node.Leader, World.Clock.GetTimestamp()));
        await Poll.UntilAsync(() => follower.Node.Leader is not null, "the follower sees the leader");
        store.HeartbeatsHang = true;
        await Poll.UntilAsync(() => Count(follower, Start) > 0, "the outage starts", within: LeaseDuration * 3);

        sightings.Writer.TryWrite(new Sighting(null, 0));
        await World.DelayAsync(LeaseDuration);

        Assert.Equal(0, Count(follower, End));
    });

    private static int Count(Replica replica, string text) =>
        replica.Log.Count(line => line.Contains(text, StringComparison.Ordinal));

    private static Task<Replica> StartAsync(string nodeId, IElectionStore store) =>
        new Replica(nodeId, store, _ => { }, options => options.LeaseDuration = LeaseDuration).StartAsync();

    private static async Task<Replica> StartLeaderAsync(IElectionStore store)
    {
        var replica = await StartAsync("one", store);
        await Poll.UntilAsync(() => replica.Node.IsLeader, "the node leads");
        return replica;
    }
}
