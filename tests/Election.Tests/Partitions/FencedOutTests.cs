using AspireElection.Hosting;
using AspireElection.Jobs;
using AspireElection.Tests.Hosting;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Tests.Partitions;

/// <summary>Nodes that hold their leases, although another election has written later fences.</summary>
[Suite(TestSuite.Slow)]
public sealed class FencedOutTests
{
    private const string Remedy = "Stop the other election, and then make the leader resign";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(2);

    private readonly Cluster _cluster = new();

    /// <summary>The database's fence for each election, and the last term that it has accepted.</summary>
    private readonly Dictionary<string, long> _fences = [];
    private readonly Dictionary<string, Term> _writers = [];

    [Fact]
    public void A_fenced_out_leader_keeps_its_term_and_is_degraded_until_it_resigns() => _cluster.Run(async () =>
    {
        var replica = await StartAsync("a", election =>
            election.AddLeaderJob("bill", JobSchedule.Every(TimeSpan.FromSeconds(1)), WriteAsync));
        await _cluster.UntilAsync(() => _writers.Count == 1, "the leader writes");
        var term = replica.Node.Leadership!.Term;

        WriteLaterFence(term);
        await Task.Delay(LongWait, _cluster.World.Clock);

        Assert.Equal(term, replica.Node.Leadership?.Term);
        await AssertFencedOutAsync(replica);

        await replica.Node.ResignAsync();

        await _cluster.UntilAsync(() => _writers[term.Election] != term, "the next term writes");
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(replica)).Status);
    });

    [Fact]
    public void A_leader_that_its_successor_fences_out_is_not_reported() => _cluster.Run(async () =>
    {
        var store = new InterceptedStore(_cluster.Store);
        _cluster.Store = store;
        var replica = await StartAsync("a", _ => { });
        await _cluster.UntilAsync(() => replica.Node.IsLeader, "the node leads");
        var leadership = replica.Node.Leadership!;

        // The lease is lost and the successor writes while the response to the last good renewal is on its way.
        store.OnRenew = async (renew, _) =>
        {
            var response = await renew();
            store.OnRenew = (_, _) => new(RenewAnswer.Lost);
            WriteLaterFence(leadership.Term);
            Record.Exception(() => Write(leadership.Term));
            await Task.Delay(TimeSpan.FromMilliseconds(100), _cluster.World.Clock, CancellationToken.None);
            return response;
        };
        while (leadership.IsTrusted)
        {
            Assert.Equal(HealthStatus.Healthy, (await CheckAsync(replica)).Status);
            await Task.Delay(TimeSpan.FromMilliseconds(50), _cluster.World.Clock);
        }

        store.OnRenew = null;
        await _cluster.UntilAsync(() => replica.Node.IsLeader, "the node leads again");
        Assert.Throws<StaleTermException>(() => Write(leadership.Term));
        await Task.Delay(LongWait, _cluster.World.Clock);

        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(replica)).Status);
        Assert.DoesNotContain(replica.Log, line => line.Contains(Remedy, StringComparison.Ordinal));
    });

    [Theory]
    [InlineData(1, 5)]
    [InlineData(3, 5)]
    [InlineData(2, 1)]
    public void A_resignation_renews_the_partitions_that_are_fenced_out_on_every_node(int nodes, int count) =>
        _cluster.Run(async () =>
        {
            var replicas = await StartPartitionsAsync(nodes);
            var before = _writers.Values.ToList();
            var fenced = before[..count];
            fenced.ForEach(WriteLaterFence);

            await Task.Delay(LongWait, _cluster.World.Clock);

            Assert.Equal(before, _writers.Values);
            foreach (var replica in replicas.Where(node => fenced.Exists(term => term.Candidate == node.Node.Id)))
                await AssertFencedOutAsync(replica);

            await replicas.Single(replica => replica.Node.IsLeader).Node.ResignAsync();

            await _cluster.UntilAsync(() => !_writers.Values.Intersect(fenced).Any(), "the partitions write again");
            Assert.Equal(before[count..], _writers.Values.Intersect(before));
            foreach (var replica in replicas)
                Assert.Equal(HealthStatus.Healthy, (await CheckAsync(replica)).Status);
        });

    [Fact]
    public void Neither_an_earlier_resignation_nor_another_handover_renews_a_partition() => _cluster.Run(async () =>
    {
        var replicas = await StartPartitionsAsync(2);
        await replicas.Single(replica => replica.Node.IsLeader).Node.ResignAsync();
        await Task.Delay(LongWait, _cluster.World.Clock);
        var before = _writers.Values.ToList();
        before.ForEach(WriteLaterFence);
        await Task.Delay(LongWait, _cluster.World.Clock);

        var follower = replicas.Single(replica => !replica.Node.IsLeader).Node;
        follower.Priority++;
        await Task.Delay(LongWait, _cluster.World.Clock);

        Assert.True(follower.IsLeader);
        Assert.Equal(before, _writers.Values);
    });

    private static async Task<HealthReportEntry> CheckAsync(Replica replica) =>
        (await replica.Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync())
        .Entries["election shop"];

    private static async Task AssertFencedOutAsync(Replica replica)
    {
        var health = await CheckAsync(replica);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains(Remedy, health.Description, StringComparison.Ordinal);
        var error = Assert.Single(replica.Log, line => line.Contains("although this node", StringComparison.Ordinal));
        Assert.Contains(Remedy, error, StringComparison.Ordinal);
    }

    private Task<Replica> StartAsync(string node, Action<ElectionBuilder> add) => _cluster
        .Create(node, add, options => options.LeaseDuration = Replica.DefaultLeaseDuration)
        .StartAsync();

    private async Task<List<Replica>> StartPartitionsAsync(int nodes)
    {
        List<Replica> replicas = [];
        for (var node = 0; node < nodes; node++)
        {
            replicas.Add(await StartAsync($"node-{node}", election =>
                election.AddPartitionedJob("bill", JobSchedule.Every(TimeSpan.FromSeconds(1)), 6, WriteAsync)));
        }

        await _cluster.UntilAsync(
            () => _writers.Values.CountBy(term => term.Candidate).Count(node => node.Value == 6 / nodes) == nodes,
            "the partitions are balanced");
        return replicas;
    }

    private void WriteLaterFence(Term term) => _fences[term.Election] = term.Token + 1;

    private Task WriteAsync(JobContext context, CancellationToken stopping)
    {
        Write(context.Term);
        return Task.CompletedTask;
    }

    private void Write(Term term)
    {
        if (term.Token < _fences.GetValueOrDefault(term.Election))
            throw new StaleTermException(term);

        _fences[term.Election] = term.Token;
        _writers[term.Election] = term;
    }
}
