using AspireElection.History;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Tests how log messages name the nodes.</summary>
public sealed class NodeLabelTests
{
    [Fact]
    public void Processes_with_one_node_ID_have_the_same_label_in_every_log() => SimulatedWorld.Run(async world =>
    {
        var cluster = new Cluster(world);
        var (first, second, third) =
            (await cluster.JoinAsync("vm"), await cluster.JoinAsync("vm"), await cluster.JoinAsync("other", true));
        var (one, two) = ($"vm#{first.Node.Id.Incarnation[^6..]}", $"vm#{second.Node.Id.Incarnation[^6..]}");
        var term = first.Node.Leadership!.Token;

        first.Store.Failure = new StoreUnavailableException("unavailable");
        await world.UntilAsync(() => second.Node.IsLeader, Nodes.LeaseDuration * 2, "the second node leads");
        await world.DelayAsync(TimeSpan.FromSeconds(1));

        Assert.NotEqual(one, two);
        Assert.Single(first.Log.Lines, Has($"has used the node ID vm; logs show this one as {one}"));
        Assert.Single(first.Log.Lines, Has($"{one} lost leadership of term {term}"));
        Assert.Single(second.Log.Lines, Has($"another node, {one}, is the leader"));
        Assert.Single(second.Log.Lines, Has($"{two} became leader"));
        Assert.Single(second.Log.Lines, Has($"the previous leader {one} stopped renewing its lease; {two} acquired"));
        Assert.Single(third.Log.Lines, Has($"another node, {two}, is the leader"));
    });

    [Fact]
    public void Distinct_node_IDs_are_logged_without_a_suffix() => SimulatedWorld.Run(async world =>
    {
        var cluster = new Cluster(world);
        var (first, second) = (await cluster.JoinAsync("api-1"), await cluster.JoinAsync("api-2"));

        first.Store.Failure = new StoreUnavailableException("unavailable");
        await world.UntilAsync(() => second.Node.IsLeader, Nodes.LeaseDuration * 2, "the second node leads");
        await world.DelayAsync(TimeSpan.FromSeconds(1));

        Assert.Single(second.Log.Lines, Has("the previous leader api-1 stopped renewing its lease; api-2 acquired"));
        Assert.DoesNotContain(first.Log.Lines.Concat(second.Log.Lines), Has("#"));
    });

    private static Predicate<string> Has(string text) => line => line.Contains(text, StringComparison.Ordinal);

    private sealed record Joined(Candidate Node, InterceptedStore Store, CapturingLogger Log);

    /// <summary>Starts candidates that each have a separate log.</summary>
    private sealed class Cluster(SimulatedWorld world)
    {
        private readonly IElectionStore _store = new Nodes(world).Store;
        private readonly Random _random = new(42);

        public async Task<Joined> JoinAsync(string nodeId, bool isObserver = false)
        {
            var (store, log) = (new InterceptedStore(_store), new CapturingLogger(LogLevel.Information));
            var options =
                new ElectionOptions { NodeId = nodeId, LeaseDuration = Nodes.LeaseDuration, Observer = isObserver };
            var node = world.CreateCandidate(Nodes.Election, store, options, log, _random);
            var recorder = new TransitionRecorder(
                store, node.Context.Times, world.Clock, world.Threads, new SemaphoreSlim(8), log)
            {
                Labels = node.Context.Labels,
            };
            node.AddWork(recorder.StartAsync);
            await node.StartAsync();
            await world.DelayAsync(Nodes.LeaseDuration * 2);
            return new(node, store, log);
        }
    }
}
