using System.Globalization;
using AspireElection.Benchmarks.Partitions;
using JasperFx;
using Wolverine.Runtime;
using Wolverine.Runtime.Agents;

namespace AspireElection.WolverineNode;

/// <summary>One agent per partition, which Wolverine distributes evenly over the nodes.</summary>
internal sealed class PartitionAgents(int count) : IStaticAgentFamily
{
    private readonly IReadOnlyList<Uri> _all =
        [.. Enumerable.Range(0, count).Select(index => new Uri($"partition://service/{index}"))];

    public string Scheme => "partition";

    public ValueTask<IReadOnlyList<Uri>> AllKnownAgentsAsync() => new(_all);

    public ValueTask<IReadOnlyList<Uri>> SupportedAgentsAsync() => new(_all);

    public ValueTask<IAgent> BuildAgentAsync(Uri uri, IWolverineRuntime wolverineRuntime) =>
        new(new Agent(uri, int.Parse(uri.Segments[^1], CultureInfo.InvariantCulture)));

    public ValueTask EvaluateAssignmentsAsync(AssignmentGrid assignments)
    {
        assignments.DistributeEvenly(Scheme);
        return ValueTask.CompletedTask;
    }

    /// <summary>Ignores a repeated start or stop, which therefore counts as neither a move nor an overlap.</summary>
    private sealed class Agent(Uri uri, int index) : IAgent
    {
        private bool _isRunning;

        public Uri Uri => uri;

        public AgentStatus Status => Volatile.Read(ref _isRunning) ? AgentStatus.Running : AgentStatus.Stopped;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            if (!Interlocked.Exchange(ref _isRunning, true))
                NodeProtocol.RecordStart(index);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken)
        {
            if (Interlocked.Exchange(ref _isRunning, false))
                NodeProtocol.RecordStop(index);
            return Task.CompletedTask;
        }
    }
}
