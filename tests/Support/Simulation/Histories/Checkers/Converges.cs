namespace AspireElection.Tests.Histories;

/// <summary>
/// Within a bounded time after the last fault, there is one leader, it has the highest priority of all participants,
/// and they all agree on the leader and its term. The simulated history ends once this has held for a lease duration.
/// </summary>
internal sealed class Converges(History history) : Checker(history)
{
    private static readonly long s_checkInterval = TimeSpan.FromMilliseconds(20).Ticks;

    private long _nextCheckAt = history.Plan.FaultsEndAt;
    private long _convergedSince = -1;
    private bool _hasConverged;

    public override void Check()
    {
        if (Now < _nextCheckAt)
            return;
        _nextCheckAt = Now + s_checkInterval;
        if (FindDisagreement() is not null || History.PendingCondition() is not null)
            _convergedSince = -1;
        else if (_convergedSince < 0)
            _convergedSince = Now;
        else if (Now - _convergedSince > History.Plan.LeaseDuration.Ticks * 5 / 4)
        {
            _hasConverged = true;
            History.End();
        }
    }

    public override void Finish()
    {
        if (FindDisagreement() is { } problem)
            Fail($"{(Now - History.Plan.FaultsEndAt) / 1e7:0.0} s after the last fault, {problem}");
        else if (!_hasConverged && History.Nodes.Any(n => n.IsParticipating))
            Fail(
                $"{(Now - History.Plan.FaultsEndAt) / 1e7:0.0} s after the last fault, " +
                "the election has not been stable for a lease duration");
    }

    private string? FindDisagreement()
    {
        var participants = History.Nodes.Where(n => n.IsParticipating).ToList();
        if (participants.Count == 0)
            return null;
        var leading = participants.Where(n => n.CurrentPeriod is not null).ToList();
        if (leading.Count != 1)
            return $"{leading.Count} nodes lead";
        var leader = leading[0];
        if (participants.FirstOrDefault(n => n.Priority > leader.Priority) is { } better)
            return $"node {leader.Index} leads with priority {leader.Priority}, " +
                $"but node {better.Index} has {better.Priority}";
        foreach (var node in participants)
        {
            if (node.Candidate!.Leader is not { } seen)
                return $"node {node.Index} sees no leader";
            if (seen.Term != leader.CurrentPeriod!.Token || seen.NodeId != leader.Candidate!.Id.NodeId)
                return $"node {node.Index} sees {seen.NodeId} as the leader in term {seen.Term}, " +
                    $"but node {leader.Index} leads in term {leader.CurrentPeriod.Token}";
        }

        return null;
    }
}
