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
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan TrustWindow = TimeSpan.FromSeconds(9);
    public static readonly TimeSpan RenewPeriod = TimeSpan.FromSeconds(10) / 3;

    private readonly InProcessStore _store = new(world.Clock);
    private readonly Random _random = new(42);

    public IElectionStore Store => _store;

    /// <summary>Deletes all data of the store.</summary>
    public void Wipe() => _store.Wipe();

    public (Candidate Candidate, InterceptedStore Interceptor) New(
        string nodeId, Action<ElectionOptions>? configure = null)
    {
        var options = new ElectionOptions { NodeId = nodeId, LeaseDuration = LeaseDuration };
        configure?.Invoke(options);
        var interceptor = new InterceptedStore(_store);
        return (world.CreateCandidate(Election, interceptor, options, log, _random), interceptor);
    }

    public async Task<(Candidate Candidate, InterceptedStore Interceptor)> StartAsync(
        string nodeId, Action<ElectionOptions>? configure = null)
    {
        var node = New(nodeId, configure);
        await node.Candidate.StartAsync();
        return node;
    }

    public async Task<(Candidate Candidate, InterceptedStore Interceptor)> LeaderAsync(
        string nodeId, Action<ElectionOptions>? configure = null)
    {
        var node = New(nodeId, configure);
        await node.Candidate.UntilLeadingAsync();
        return node;
    }
}
