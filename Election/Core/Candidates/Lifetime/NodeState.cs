using System.Collections.Immutable;

namespace AspireElection;

/// <summary>The input of <see cref="NodeRules"/>. Only <see cref="NodeLifetime"/> changes it.</summary>
internal sealed record NodeState(int Priority, bool IsObserver, bool IsStandby)
{
    public NodePhase Phase { get; init; }

    public ExitStage Exit { get; init; }

    /// <summary>Whether the node must never lead again, even if its host does not stop.</summary>
    public bool IsRetired { get; init; }

    public Exclusion Exclusion { get; init; }

    public SchemaNeed Schema { get; init; }

    /// <summary>The number of callers that wait for the migrations.</summary>
    public int SchemaWaits { get; init; }

    /// <summary>Whether the record of the migrations cannot be read until the election has had a leader.</summary>
    public bool RecordNeedsLeader { get; init; }

    /// <summary>The number of callers that leave the lease to other nodes.</summary>
    public int Abstentions { get; init; }

    /// <summary>The number of callers that need a job which the leader's build lacks.</summary>
    public int HandoverRequests { get; init; }

    /// <summary>Whether <see cref="HandoverRequests"/> was ever above zero.</summary>
    public bool HasRequestedHandover { get; init; }

    /// <summary>The jobs that were awaited ahead of the host, and their prerequisites.</summary>
    public ImmutableHashSet<string> AwaitedJobs { get; init; } = [];

    public NodeState Reach(NodePhase phase) => phase > Phase ? this with { Phase = phase } : this;

    public NodeState Reach(SchemaNeed schema) => schema > Schema ? this with { Schema = schema } : this;
}

/// <summary>A node can skip phases. It goes back only if a new wait ends <see cref="Overdue"/>.</summary>
internal enum NodePhase : byte
{
    Created,

    /// <summary>The host's start waits for the migrations. The node is a member, but cannot work yet.</summary>
    Migrating,

    /// <summary>The application has awaited a job or a cache before its host has started.</summary>
    AheadOfHost,

    /// <summary>One lease duration after the last wait, the host has not started.</summary>
    Overdue,
    Serving,
    Draining,
    Stopped,
}

/// <summary>An exit can begin in any phase, because work can outlive its term.</summary>
internal enum ExitStage : byte
{
    None,

    /// <summary>The host is expected to stop, and the node renews the lease that it holds.</summary>
    Holding,

    /// <summary>The process is about to end, and the lease is left to expire.</summary>
    Imminent,
}

/// <summary>Whether the election belongs to another environment, as the <see cref="EnvironmentGuard"/> finds.</summary>
internal enum Exclusion : byte
{
    None,

    /// <summary>Its node is listed, but may have crashed. This node acquires no lease until it knows.</summary>
    Suspected,

    /// <summary>Its node is alive, so this one is passive.</summary>
    Excluded,
}

internal enum SchemaNeed : byte
{
    None,

    /// <summary>A caller has waited for the migrations, and no node of this build has completed them.</summary>
    Unmet,
    Met,
}
