using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Partitions;
using Microsoft.Extensions.Time.Testing;
using Relay = AspireElection.Tests.Partitions.Cluster.Relay;

namespace AspireElection.Tests.Testing;

public sealed class TestElectionPartitionTests
{
    private readonly Cluster _cluster = new();

    [Fact]
    public void A_partition_runs_exactly_while_it_is_assigned() => _cluster.Run(async () =>
    {
        var test = _cluster.UseTestElection();
        var (a, b) = ((await _cluster.StartAsync("a", 4)).Node, (await _cluster.StartAsync("b", 4)).Node);

        await test.AssignPartitionAsync(a, "Relay", "2");
        await test.AssignPartitionAsync(a, "Relay", "2");
        await test.AssignPartitionAsync(a, "Relay", "3");
        var former = _cluster.Running["2"];
        Assert.Equal(a.Id, (await a.GetPartitionsAsync("Relay")).Partitions[2].Owner);

        await test.AssignPartitionAsync(b, "Relay", "2");
        Assert.Equal((b.Id, LossReason.Lost), (_cluster.Running["2"].Term.Candidate, former.Leadership.EndedBecause));

        await test.RevokePartitionAsync(a, "Relay", "2");
        Assert.Equal(["2", "3"], _cluster.Running.Keys.Order());
        await test.RevokePartitionAsync(b, "Relay", "2");
        Assert.Equal(["3"], _cluster.Running.Keys);
        await test.AssignPartitionAsync(b, "Relay", "2");
        Assert.Equal((4, false), (_cluster.Starts, a.IsLeader || b.IsLeader));
    });

    [Fact]
    public void Any_key_can_be_assigned_without_calling_the_key_source() => _cluster.Run(async () =>
    {
        var (test, calls) = (_cluster.UseTestElection(), 0);
        var replica = await _cluster.StartAsync("a", election => election.AddPartitionedService<Relay>((_, _) =>
            Task.FromResult<IEnumerable<string>>([$"{++calls}"])));

        await test.AssignPartitionAsync(replica.Node, "Relay", "Müller & Söhne");

        Assert.Equal(("Müller & Söhne", 0), (Assert.Single(_cluster.Running.Keys), calls));
    });

    [Fact]
    public void A_partitioned_job_follows_the_clock_of_the_test() => _cluster.Run(async () =>
    {
        var (clock, runs) = (new FakeTimeProvider(new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero)), new Journal());
        var test = _cluster.UseTestElection(clock);
        var replica = await _cluster.StartAsync("a", election =>
            election.AddPartitionedJob("nightly", JobSchedule.Cron("0 2 * * *"), 4, (context, _) =>
            {
                runs.Write(context.Partition!.Key);
                return Task.CompletedTask;
            }));
        await test.AssignPartitionAsync(replica.Node, "nightly", "1");

        clock.Advance(TimeSpan.FromHours(14));

        await runs.UntilAsync("1");
        Assert.Equal(["1"], runs.Lines);
    });

    [Fact]
    public void An_assignment_that_cannot_take_effect_throws() => _cluster.Run(async () =>
    {
        var test = _cluster.UseTestElection();
        var node = (await _cluster.StartAsync("a", 4, options => options.MaxPerNode = 1)).Node;
        await test.AssignPartitionAsync(node, "Relay", "0");

        await Assert.ThrowsAsync<ArgumentException>(() => test.AssignPartitionAsync(node, "Rely", "1"));
        await Assert.ThrowsAsync<ArgumentException>(() => test.AssignPartitionAsync(node, "Relay", "4"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => test.AssignPartitionAsync(node, "Relay", "1"));
    });
}
