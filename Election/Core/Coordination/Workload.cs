using AspireElection.Migrations;
using AspireElection.Partitions;

namespace AspireElection.Jobs;

/// <summary>Everything that a candidate runs for its host. Each member is null if there is no such work.</summary>
/// <param name="Context">What all work of the node shares.</param>
/// <param name="Migrator">Runs the migrations, under a separate lease.</param>
/// <param name="Leader">Runs the jobs and services while this node leads.</param>
/// <param name="Partitions">Acquires partitions, and runs their work.</param>
internal sealed record Workload(
    WorkContext? Context, Migrator? Migrator = null, WorkRunner? Leader = null, PartitionClient? Partitions = null)
{
    public static Workload None { get; } = new(Context: null);

    /// <summary>Null unless the candidate belongs to a host and has work.</summary>
    public JobMonitor? Monitor { get; init; }

    /// <summary>Null unless the node migrates tenants.</summary>
    public TenantMigrations? Tenants => (TenantMigrations?)Context?.Tenants;

    /// <summary>Why the migrations or those of some tenants are failing, or null.</summary>
    public string? MigrationFailure => Migrator?.Failure ?? Tenants?.Failure;

    /// <summary>The migrations, followed by the leader's jobs and services.</summary>
    public IReadOnlyList<WorkSlot> Slots { get; } = ListSlots(Migrator, Leader);

    public IEnumerable<WorkDefinition> Unpartitioned => Slots.Select(slot => slot.Definition);

    /// <summary>The states to report until a leader has recorded the work.</summary>
    public List<JobState> InitialStates =>
        [.. Unpartitioned.Select(work => work.InitialState with { View = JobView.None with { IsInitial = true } })];

    public IEnumerable<WorkDefinition> All =>
        Unpartitioned.Concat(Partitions?.Definitions.Select(definition => definition.Work) ?? []);

    /// <summary>Finds work that is not partitioned.</summary>
    public WorkDefinition? Find(string name) => Unpartitioned.FirstOrDefault(definition => definition.Name == name);

    private static IReadOnlyList<WorkSlot> ListSlots(Migrator? migrator, WorkRunner? leader)
    {
        var leaderSlots = leader?.Slots ?? [];
        return migrator is null ? leaderSlots : [migrator.Slot, .. leaderSlots];
    }
}
