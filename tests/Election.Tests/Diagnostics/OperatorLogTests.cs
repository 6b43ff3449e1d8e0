using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Tests.Diagnostics;

/// <summary>What an operator finds in the log, and what is not there.</summary>
public sealed class OperatorLogTests : SimulatedHostTests
{
    [Fact]
    public void A_warning_is_logged_once_when_the_last_candidate_enters_standby() => Run(async () =>
    {
        const string Warning = "all nodes are on standby";
        var store = Store;
        await using var leader = await new Replica("a", store, _ => { }, UseDefaultLease).LeadAsync();
        await using var standby = await new Replica(
            "b", store, _ => { }, options => (options.LeaseDuration, options.Standby) = (Lease, true)).StartAsync();
        await WaitAsync(leases: 3);
        Assert.Equal(0, Count(standby, Warning));

        leader.Node.Standby = true;
        await WaitAsync(leases: 5);

        Assert.Equal((1, 1), (Count(leader, Warning), Count(standby, Warning)));
    });

    [Theory]
    [InlineData(false, "store is unavailable")]
    [InlineData(true, "denies this node access")]
    public void An_outage_is_one_line_and_its_end_another(bool isDenied, string expected) => Run(async () =>
    {
        var store = new InterceptedStore(Store);
        await using var replica = await new Replica(
            "a",
            store,
            election => election.AddHostedService<Relay>(Declarations.EndsItsWork)
                .AddJob("tick", JobSchedule.Every(Lease / 10), () => { }),
            UseDefaultLease).LeadAsync();
        await WaitAsync(leases: 1);
        var before = replica.Log.Count();

        store.Failure = new StoreUnavailableException("Down.") { IsDenied = isDenied };
        await WaitAsync(leases: 3);
        store.Failure = null;
        await replica.UntilLoggedAsync("available again");

        Assert.Collection(
            replica.Log.Skip(before).TakeWhile(line => !line.Contains("available again", StringComparison.Ordinal)),
            line => Assert.Contains(expected, line, StringComparison.Ordinal),
            line => Assert.Contains("lost leadership", line, StringComparison.Ordinal));
    });

    private static TimeSpan Lease => Replica.DefaultLeaseDuration;

    private static void UseDefaultLease(ElectionOptions options) => options.LeaseDuration = Lease;

    private static Task WaitAsync(int leases) => SimulatedWorld.Running!.DelayAsync(Lease * leases);

    private static int Count(Replica replica, string text) =>
        replica.Log.Count(line => line.Contains(text, StringComparison.Ordinal));

    private sealed class Relay : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
