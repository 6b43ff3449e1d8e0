using AspireElection.Stores.InProcess;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Simulation;

/// <summary>
/// Creates candidates of one election in a simulated world. Each accesses the shared store through a separate
/// <see cref="InterceptedStore"/>.
/// </summary>
internal sealed class Nodes(SimulatedWorld world, ILogger? log = null)
{
    public const string Election = "jobs";
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan Trust = TimeSpan.FromSeconds(9);
    public static readonly TimeSpan RenewPeriod = TimeSpan.FromSeconds(10) / 3;

    private readonly InProcessStore _store = new(world.Clock);
    private readonly Random _random = new(42);

    public IElectionStore Store => _store;

    /// <summary>Deletes all data of the store.</summary>
    public void Wipe() => _store.Wipe();

    public (Candidate Candidate, InterceptedStore Way) New(string nodeId, Action<ElectionOptions>? configure = null)
    {
        var options = new ElectionOptions { NodeId = nodeId, LeaseDuration = Lease };
        configure?.Invoke(options);
        var way = new InterceptedStore(_store);
        return (world.NewCandidate(Election, way, options, log, _random), way);
    }

    public async Task<(Candidate Candidate, InterceptedStore Way)> StartAsync(string nodeId, Action<ElectionOptions>? configure = null)
    {
        var node = New(nodeId, configure);
        await node.Candidate.StartAsync();
        return node;
    }

    public async Task<(Candidate Candidate, InterceptedStore Way)> LeaderAsync(string nodeId, Action<ElectionOptions>? configure = null)
    {
        var node = New(nodeId, configure);
        await node.Candidate.UntilLeadingAsync();
        return node;
    }
}
