using AspireElection.Jobs;
using AspireElection.Migrations;
using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>Starts, stops and queries the partitioned services of one candidate.</summary>
/// <param name="candidate">The candidate in the main election.</param>
/// <param name="work">What all work of the node shares.</param>
/// <param name="definitions">The partitioned services and jobs.</param>
/// <param name="leaderWork">The leader's work in this build, whose run-once jobs come first.</param>
internal sealed class PartitionClient(
    CandidateCore candidate,
    WorkContext work,
    IReadOnlyList<PartitionDefinition> definitions,
    IReadOnlyList<WorkDefinition>? leaderWork = null)
{
    private readonly Lock _gate = new();
    private bool _isStarted;
    private bool _isStopped;

    public IReadOnlyList<PartitionDefinition> Definitions => definitions;

    /// <summary>This node's part in each service. Empty on an observer.</summary>
    public IReadOnlyList<PartitionNode> Nodes { get; } =
        CreateNodes(candidate, work, candidate.Context.Node.IsObserver ? [] : definitions, leaderWork ?? []);

    public PartitionNode? Find(string service) => Nodes.FirstOrDefault(node => node.Service.Name == service);

    /// <summary>Idempotent, and has no effect after <see cref="StopAsync"/>.</summary>
    public void Start(Migrator? migrator)
    {
        lock (_gate)
        {
            if (_isStarted || _isStopped || Nodes.Count == 0)
                return;
            _isStarted = true;
            var migrated = migrator?.RequireAsync() ?? Task.CompletedTask;
            foreach (var node in Nodes)
                node.Start(migrated);
        }
    }

    /// <inheritdoc cref="PartitionNode.Refresh"/>
    public void Refresh()
    {
        foreach (var node in Nodes)
            node.Refresh();
    }

    /// <summary>
    /// Makes all nodes renew the terms of partitions that are fenced out. The handover does not wait for that.
    /// </summary>
    public void OnResigning(Leadership leadership) => _ = DetachedTask.Start(async () =>
    {
        var context = candidate.Context;
        var stopping = candidate.Stopping;
        try
        {
            await context.Threads.YieldAsync();
            await work.Commands.WriteResignationAsync(leadership.Token, stopping);
        }
        catch (Exception exception)
        {
            if (!stopping.IsCancellationRequested)
                PartitionLog.ResignationNotStored(context.Logger, context.Election, context.Health.Describe(exception));
        }
    });

    public Task StopAsync()
    {
        lock (_gate)
            _isStopped = true;
        return Task.WhenAll([.. Nodes.Select(node => node.StopAsync())]);
    }

    /// <inheritdoc cref="ILeaderElection.GetPartitionsAsync"/>
    public static async Task<PartitionMap> GetMapAsync(
        PartitionClient? client, ElectionContext context, string service, CancellationToken cancellationToken)
    {
        using var detached = CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(service);
        if (client?.Find(service) is { IsCurrent: true } node)
            return node.Map;
        var commands = await JobCommands.TryReadAsync(context.Store, context.Election, cancellationToken);
        var known = (client?.Definitions.Select(d => d.Name) ?? []).Union(commands?.Partitioned ?? []).ToList();
        if (!known.Contains(service))
        {
            throw new ArgumentException(
                $"Election '{context.Election}' has no partitioned service or job '{service}'; " +
                $"it has: {string.Join(", ", known.DefaultIfEmpty("none"))}",
                nameof(service));
        }

        return await new PartitionReader(context.Store, context.Election, service, context.Clock)
            .ReadAsync(commands ?? JobCommands.None, cancellationToken);
    }

    private static List<PartitionNode> CreateNodes(
        CandidateCore candidate,
        WorkContext work,
        IEnumerable<PartitionDefinition> definitions,
        IReadOnlyList<WorkDefinition> leaderWork)
    {
        List<PartitionNode> nodes = [];
        foreach (var definition in definitions)
        {
            var gate = new LeaderGate(candidate, work, definition.Work, leaderWork);
            nodes.Add(new PartitionNode(new(candidate, work, definition, gate, nodes)));
        }

        return nodes;
    }
}
