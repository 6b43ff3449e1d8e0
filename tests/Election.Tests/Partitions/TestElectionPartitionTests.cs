using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Testing;
using AspireElection.Tests.Hosting;
using Microsoft.Extensions.Time.Testing;
using Relay = AspireElection.Tests.Partitions.Cluster.Relay;

namespace AspireElection.Tests.Partitions;

public sealed class TestElectionPartitionTests
{
    [Fact]
    public async Task A_partition_runs_exactly_while_it_is_assigned()
    {
        var test = new TestElection();
        await using var cluster = new Cluster(test);
        var (a, b) = ((await cluster.StartAsync("a", 4)).Node, (await cluster.StartAsync("b", 4)).Node);

        await test.AssignPartitionAsync(a, "Relay", "2");
        await test.AssignPartitionAsync(a, "Relay", "2");
        await test.AssignPartitionAsync(a, "Relay", "3");
        var former = cluster.Running["2"];
        Assert.Equal(a.Id, (await a.GetPartitionsAsync("Relay")).Partitions[2].Owner);

        await test.AssignPartitionAsync(b, "Relay", "2");
        Assert.Equal((b.Id, LossReason.Lost), (cluster.Running["2"].Term.Candidate, former.Leadership.EndedBecause));

        await test.RevokePartitionAsync(a, "Relay", "2");
        Assert.Equal(["2", "3"], cluster.Running.Keys.Order());
        await test.RevokePartitionAsync(b, "Relay", "2");
        Assert.Equal(["3"], cluster.Running.Keys);
        await test.AssignPartitionAsync(b, "Relay", "2");
        Assert.Equal((4, false), (cluster.Starts, a.IsLeader || b.IsLeader));
    }

    [Fact]
    public async Task Any_key_can_be_assigned_without_calling_the_key_source()
    {
        var (test, calls) = (new TestElection(), 0);
        await using var cluster = new Cluster(test);
        var replica = await cluster.StartAsync("a", election => election.AddPartitionedService<Relay>((_, _) =>
            Task.FromResult<IEnumerable<string>>([$"{++calls}"])));

        await test.AssignPartitionAsync(replica.Node, "Relay", "Müller & Söhne");

        Assert.Equal(("Müller & Söhne", 0), (Assert.Single(cluster.Running.Keys), calls));
    }

    [Fact]
    public async Task A_partitioned_job_follows_the_clock_of_the_test()
    {
        var (clock, runs) = (new FakeTimeProvider(new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero)), new Journal());
        var test = new TestElection(clock);
        await using var cluster = new Cluster(test);
        var replica = await cluster.StartAsync("a", election =>
            election.AddPartitionedJob("nightly", JobSchedule.Cron("0 2 * * *"), 4, (context, _) =>
            {
                runs.Write(context.Partition!.Key);
                return Task.CompletedTask;
            }));
        await test.AssignPartitionAsync(replica.Node, "nightly", "1");

        clock.Advance(TimeSpan.FromHours(14));

        await runs.UntilAsync("1");
        Assert.Equal(["1"], runs.Lines);
    }

    [Fact]
    public async Task An_assignment_that_cannot_take_effect_throws()
    {
        var test = new TestElection();
        await using var cluster = new Cluster(test);
        var node = (await cluster.StartAsync("a", 4, options => options.MaxPerNode = 1)).Node;
        await test.AssignPartitionAsync(node, "Relay", "0");

        await Assert.ThrowsAsync<ArgumentException>(() => test.AssignPartitionAsync(node, "Rely", "1"));
        await Assert.ThrowsAsync<ArgumentException>(() => test.AssignPartitionAsync(node, "Relay", "4"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => test.AssignPartitionAsync(node, "Relay", "1"));
    }
}
