using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Partitions;

/// <summary>
/// Reads the map of a service from the store, for a process that does not run it. Not thread-safe. Reuse an instance,
/// because it then recognizes crashed nodes sooner.
/// </summary>
internal sealed class PartitionReader(IElectionStore store, string election, string service, TimeProvider clock)
{
    private readonly string _prefix = PartitionElections.PrefixOf(election, service);
    private readonly Roster _roster = new(clock, null);
    private readonly PlanLedger _ledger =
        new(store, PartitionElections.Plan(PartitionElections.PrefixOf(election, service)), clock);

    /// <summary>Returns whether any node holds or accepts partitions.</summary>
    public async Task<bool> IsInUseAsync(CancellationToken cancellationToken)
    {
        _roster.Update(await store.ListAsync(PartitionElections.Plan(_prefix), cancellationToken));
        return _roster.HasAvailablePeer ||
            _roster.Responsive.Any(member => member.Report.States.Any(state => state.IsHeld()));
    }

    /// <param name="commands">The election's commands, which also list its partitioned services.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    public async Task<PartitionMap> ReadAsync(JobCommands commands, CancellationToken cancellationToken)
    {
        _roster.Update(await store.ListAsync(PartitionElections.Plan(_prefix), cancellationToken));
        await _ledger.ReadAsync(cancellationToken);
        var known = new Commands { Pause = commands.PauseOf(service), Disabling = commands.DisablingOf(service) };
        var records = new PartitionRecords(store, election, service, clock);
        return MapBuilder.Build(records, _ledger.Plan, _ledger.Removed.Keys, _roster.Responsive, known);
    }
}
