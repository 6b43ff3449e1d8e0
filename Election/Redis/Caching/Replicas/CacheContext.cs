using AspireElection.Jobs;
using AspireElection.Timing;
using Microsoft.Extensions.Logging;

namespace AspireElection.Caching;

/// <summary>What the parts of one cache on one replica share.</summary>
/// <param name="Definition">The cache.</param>
/// <param name="Node">This replica's candidate.</param>
/// <param name="Shared">The value that all replicas share.</param>
/// <param name="Stopping">Canceled when the host stops or is disposed.</param>
internal sealed record CacheContext<T>(
    CacheDefinition<T> Definition, Candidate Node, ISharedValue Shared, CancellationToken Stopping)
{
    /// <summary>The message that announces a run request. Any other message is a new version.</summary>
    public const string RunRequested = "run";

    public CacheJson<T> Json { get; } = new(Definition);

    public MemoryCopy<T> Copy { get; } = new(Node.Context.Clock, Node.Context.Environment);

    public JobDemand Job { get; } = new(Node, Definition.Name);

    /// <summary>Makes the background check start before its time.</summary>
    public WakeSignal CheckNow { get; } = new(Node.Context.Clock, checkInterval: TimeSpan.FromMinutes(1));

    public string Election => Definition.Election;

    public string Name => Definition.Name;

    public TimeProvider Clock => Node.Context.Clock;

    public ILogger Logger => Node.Context.Logger;

    /// <summary>Whether this replica may call the loader for itself now.</summary>
    public bool MayLoad => Definition.HasLoader && !Job.AwaitsMigrations;

    /// <summary>Whether this replica loads for itself without waiting for a run, because no leader will come.</summary>
    public bool LoadsWithoutLeader => MayLoad && (Job.ExpectsNoLeader || Job.IsExcluded);

    /// <inheritdoc cref="JobDemand.RequestRunAsync"/>
    public Task<long> RequestRunAsync(JobObservation? unlessSince = null) =>
        Job.RequestRunAsync(unlessSince, Announce, Stopping);

    private void Announce(long request)
    {
        Copy.LearnRequest(request);
        Shared.Publish(RunRequested);
    }
}
