using AspireElection.Jobs;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Which node owns each partition of a service. It is built from the nodes' reports and may be a few seconds old, so
/// use it to route or display, and rely on the fencing token for safety.
/// </summary>
public sealed class PartitionMap
{
    private readonly bool _hasFixedCount;
    private Dictionary<string, PartitionState>? _byKey;

    /// <summary>Initializes a new instance. A test can create one for a mocked election.</summary>
    /// <param name="service">The name of the service or job.</param>
    /// <param name="partitions">The partitions, ordered by index.</param>
    /// <param name="hasFixedCount">True for a fixed count, and false for a key source.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    public PartitionMap(string service, IReadOnlyList<PartitionState> partitions, bool hasFixedCount)
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(partitions);
        (Service, Partitions, _hasFixedCount) = (service, partitions, hasFixedCount);
    }

    /// <summary>Gets the name of the service or job.</summary>
    public string Service { get; }

    /// <summary>Gets the partitions by index, or by key in ordinal order. Empty until the first plan exists.</summary>
    public IReadOnlyList<PartitionState> Partitions { get; }

    /// <summary>Gets a value indicating whether the service or job is paused. Its partitions stay owned.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets up to 50 recent moves, oldest first.</summary>
    public IReadOnlyList<PartitionMove> Moves { get; init; } = [];

    /// <summary>
    /// Gets what needs an operator's attention, for display: a failing key source, a node with another partition count,
    /// or partitions for which no node has room.
    /// </summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>The nodes that have reported recently, including those without partitions.</summary>
    internal IReadOnlyList<PartitionMember> Nodes { get; init; } = [];

    internal PartitionRecords? Records { get; init; }

    internal PartitionPlan? Plan { get; init; }

    /// <inheritdoc cref="PlanLedger.Removed"/>
    internal IReadOnlyList<string> RemovedKeys { get; init; } = [];

    /// <inheritdoc cref="JobView.Pause"/>
    internal PauseCommand? Pause { get; init; }

    /// <inheritdoc cref="Commands.DisabledAt"/>
    internal DateTimeOffset? DisabledAt { get; init; }

    internal bool IsDisabled => DisabledAt is not null;

    /// <inheritdoc cref="JobView.ResumedAt"/>
    internal DateTimeOffset? ResumedAt { get; init; }

    internal bool HasKeyError { get; init; }

    /// <summary>Whether a partition runs, or has failed and may wait for a retry.</summary>
    internal bool MayHaveActiveRun =>
        Partitions.Any(p => p.Status is PartitionStatus.Running or PartitionStatus.Failed);

    internal bool HasFixedCount => _hasFixedCount;

    /// <summary>Whether any key has a time zone, so that one partition's schedule may not be another's.</summary>
    internal bool HasTimeZones => Partitions.Any(partition => partition.TimeZone is not null);

    /// <summary>
    /// Returns the partition that is responsible for a key. With a fixed count, that is the partition to which
    /// <see cref="PartitionHash.IndexOf"/> maps it. With a key source, it is the partition with exactly this key.
    /// </summary>
    /// <returns>The partition, or null if the key source omits the key or there is no plan yet.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public PartitionState? Find(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (_hasFixedCount)
            return Partitions.Count == 0 ? null : Partitions[PartitionHash.IndexOf(key, Partitions.Count)];
        return (_byKey ??= Partitions.ToDictionary(partition => partition.Key)).GetValueOrDefault(key);
    }

    /// <summary>
    /// Reads one partition's last error, last success, next run and recent runs from the store, with one request. A
    /// service records only its last failure.
    /// </summary>
    /// <param name="partition">One of <see cref="Partitions"/>.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The state, or null if nothing is recorded or a test has created this map.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="partition"/> is null.</exception>
    /// <exception cref="StoreUnavailableException">The store is unavailable.</exception>
    public async Task<JobState?> GetJobStateAsync(
        PartitionState partition, CancellationToken cancellationToken = default)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(partition);
        return Records is null ? null : await Records.ReadAsync(this, partition.Key, cancellationToken);
    }

    /// <summary>Returns the job's schedule for display, given the stored one of any partition.</summary>
    internal string DescribeSchedule(string stored) =>
        HasTimeZones && JobSchedule.ParseCron(stored) is { } cron
            ? $"{cron.Expression} in each key's time zone"
            : stored;

    /// <summary>Lists the partitions, and then the removed keys that may have unfinished runs.</summary>
    internal List<PartitionState> ListWithRemoved()
    {
        var removed = RemovedKeys.Select(key =>
            new PartitionState(key, Partitions.Count, PartitionStatus.Unassigned, Owner: null) { IsRemoved = true });
        return [.. Partitions, .. removed];
    }

    /// <summary>Reads the whole states of the partitions with the selected keys.</summary>
    internal Task<List<(PartitionState Partition, JobState? State)>> ReadStatesAsync(
        Func<string, bool> selects, CancellationToken cancellationToken) =>
        ReadAsync([.. Partitions.Where(partition => selects(partition.Key))], needsHistory: true, cancellationToken);

    /// <summary>Reads the states of <see cref="ListWithRemoved"/>, which may lack their history.</summary>
    internal Task<List<(PartitionState Partition, JobState? State)>> ReadAllStatesAsync(
        CancellationToken cancellationToken) => ReadAsync(ListWithRemoved(), needsHistory: false, cancellationToken);

    /// <summary>See <see cref="PartitionRecords.ReadManyAsync"/>.</summary>
    internal async Task<List<(PartitionState Partition, JobState? State)>> ReadAsync(
        List<PartitionState> partitions, bool needsHistory, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        var keys = partitions.ConvertAll(partition => partition.Key);
        var states = Records is null
            ? new JobState?[keys.Count]
            : await Records.ReadManyAsync(this, keys, needsHistory, cancellationToken);
        return [.. partitions.Zip(states)];
    }
}
