using AspireElection.Stores;
using AspireElection.Timing;

namespace AspireElection.Partitions;

/// <summary>
/// Campaigns in a service's planning election while this node accepts partitions, and has a <see cref="Planner"/> for
/// each term.
/// </summary>
internal sealed class PlanningRole
{
    private readonly PartitionService _service;
    private readonly CandidateCore? _candidate;
    private readonly Action _wake;
    private volatile Planner? _planner;
    private volatile bool _isDue;
    private long _yieldsUntil = long.MinValue;

    public PlanningRole(PartitionService service, PlanLedger ledger, Roster roster, LocalPartitions local, Action wake)
    {
        _service = service;
        _wake = wake;
        if (StoreCapabilities.Of(service.Context.Store).PlansPartitions)
            return;
        _candidate = service.CreateCandidate(key: null);
        _candidate.Loop.AddWork(leadership =>
        {
            var keys = service.Definition.ListKeys is null ? null : new KeySource(service, MakeDue);
            _planner = new Planner(service, leadership, ledger, roster, local, keys);
            MakeDue();
            return keys?.RunAsync(leadership.Stopping) ?? Task.CompletedTask;
        });
    }

    public Leadership? Leadership => Planner?.Leadership;

    /// <summary>Whether a term has begun or the keys have changed since the last <see cref="RunOnceAsync"/>.</summary>
    public bool IsDue => _isDue;

    /// <inheritdoc cref="Planner.DueAt"/>
    public long DueAt => Planner?.DueAt ?? long.MaxValue;

    private Planner? Planner =>
        _planner is { Leadership: { IsTrusted: true, StopReason: null } } planner ? planner : null;

    public void SetEnabled(bool isEnabled)
    {
        var clock = _service.Context.Clock;
        if (Planner?.ShouldYield == true)
            _yieldsUntil = clock.After(_service.Times.ReportTimeout);
        _candidate?.Lifetime.TrySetStandby(!isEnabled || clock.GetTimestamp() < _yieldsUntil);
        if (isEnabled)
            _candidate?.Lifetime.TryStart();
    }

    public Task RunOnceAsync(CancellationToken cancellationToken)
    {
        _isDue = false;
        return Planner?.RunOnceAsync(cancellationToken) ?? Task.CompletedTask;
    }

    public Task StopAsync() => _candidate?.Lifetime.StopAsync() ?? Task.CompletedTask;

    private void MakeDue()
    {
        _isDue = true;
        _wake();
    }
}
