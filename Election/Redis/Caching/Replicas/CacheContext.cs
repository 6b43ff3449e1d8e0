using AspireElection.Jobs;
using Microsoft.Extensions.Logging;

namespace AspireElection.Caching;

/// <summary>What the parts of one cache on one replica share.</summary>
/// <param name="Definition">The cache.</param>
/// <param name="Node">This replica's candidate.</param>
/// <param name="Stopping">Canceled when the host stops or is disposed.</param>
internal sealed record CacheContext<T>(CacheDefinition<T> Definition, Candidate Node, CancellationToken Stopping)
{
    public MemoryCopy<T> Copy { get; } = new(Node.Context.Clock);

    public JobDemand Job { get; } = new(Node, Definition.Name);

    public string Election => Definition.Election;

    public string Name => Definition.Name;

    public TimeProvider Clock => Node.Context.Clock;

    public ILogger Logger => Node.Context.Logger;
}
