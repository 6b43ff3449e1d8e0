using System.Text.Json.Serialization;

namespace AspireElection.Tests.AppHost;

/// <summary>The fields of a worker's <c>/election</c> response that these tests use.</summary>
internal sealed record ElectionView(
    string Election,
    string Store,
    string NodeId,
    string InstanceId,
    string Role,
    long Term,
    bool IsLeader,
    LeaderView? Leader,
    MemberView[] Members)
{
    /// <summary>The address at which <see cref="RunningTopology"/> has queried the worker.</summary>
    [JsonIgnore]
    public Uri Address { get; init; } = null!;

    /// <summary>The members without the election page, which is an observer.</summary>
    [JsonIgnore]
    public MemberView[] Workers => [.. Members.Where(member => member.Role != "observer")];
}

internal sealed record LeaderView(string NodeId, string? Address, long Term, DateTimeOffset Since);

internal sealed record MemberView(string NodeId, string InstanceId, string? Address, string Role);

/// <summary>The fields of a worker's <c>/jobs</c> response that these tests use.</summary>
internal sealed record JobView(string Job, string State, long LastTerm, string? LastNode, string? LastError, long Runs);

/// <summary>The fields of a worker's <c>/products</c> response that these tests use.</summary>
internal sealed record ProductsView(long Term, ProductView[] Products);

internal sealed record ProductView(string Name);
