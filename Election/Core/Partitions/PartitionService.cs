using AspireElection.Jobs;
using AspireElection.Stores;
using AspireElection.Telemetry;

namespace AspireElection.Partitions;

/// <summary>What all parts of one partitioned service on one node share.</summary>
internal sealed class PartitionService(
    CandidateCore node,
    WorkContext work,
    PartitionDefinition definition,
    LeaderGate gate,
    IReadOnlyList<PartitionNode> allServices)
{
    private readonly string _prefix = PartitionElections.PrefixOf(node.Election, definition.Name);
    private readonly ElectionOptions _options = SideCandidateOptions.Of(node);

    /// <summary>The context of the main election.</summary>
    public ElectionContext Context => node.Context;

    public LeaderGate Gate { get; } = gate;

    public WorkContext Work { get; } = work with { IsHeldBack = _ => gate.Wait is not null };

    public bool IsPaused => Work.Commands.For(definition.Work).IsPaused;

    public PartitionDefinition Definition => definition;

    public string Name => definition.Name;

    /// <summary>The name of this node's application, or null if it has none.</summary>
    public string? Application => Context.Environment?.Name.Application;

    public CandidateId Self => node.Id;

    public int MaxPerNode => definition.Options.MaxPerNode ?? PartitionElections.MaxPartitions;

    /// <summary>False while this node is passive or suspected, or its configuration disables the service.</summary>
    public bool IsEnabled => !Context.Node.IsPassive && !definition.Work.Override.IsDisabled &&
        Context.Node.State.Exclusion == Exclusion.None;

    /// <summary>The most keys that the key source may return. It may always keep as many as it has.</summary>
    public int KeyLimit
    {
        get
        {
            var sources = allServices.Where(source => source.Service.Definition.Count == 0).ToList();
            var own = sources.Find(source => source.Service == this)!.Local.KeyCount;
            return own + Math.Max(definition.MaxKeys - sources.Sum(source => source.Local.KeyCount), 0);
        }
    }

    public PartitionTimes Times { get; } = new(node.Context.Times, definition.Options);

    public string PlanElection => PartitionElections.Plan(_prefix);

    public string ElectionOf(string key) => PartitionElections.Partition(_prefix, key, definition.Count > 0);

    /// <summary>Creates a candidate that has this node's identity, and neither heartbeats nor telemetry.</summary>
    /// <param name="key">The key of a partition, or null for the planning election.</param>
    public CandidateCore CreateCandidate(string? key) => new(
        key is null ? PlanElection : ElectionOf(key),
        Context.Store,
        _options,
        new WarningsOnlyLogger(new PartitionLogger(Context.Logger, Name, key)),
        Context.Runtime,
        CandidatePurpose.Partition,
        Self);
}
