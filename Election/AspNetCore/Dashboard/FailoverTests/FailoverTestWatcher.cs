using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Watching;

namespace AspireElection.Dashboard.Drills;

/// <summary>
/// Waits for the result of a failover test. A leader change is credited to at most one test: the last one that the
/// previous leader has accepted.
/// </summary>
internal sealed class DrillWatcher(
    ElectionMonitors monitors, DrillList list, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    /// <summary>Returns the failover test with its result, or unchanged if it is rejected or the host stops.</summary>
    public async Task<DrillRun> WaitForResultAsync(DrillRun drill, TimeSpan timeout, CancellationToken rejected)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(rejected, lifetime.ApplicationStopping);
        var sentAt = clock.GetTimestamp();
        try
        {
            while (true)
            {
                var change = monitors.Changed.Next;
                var snapshot = monitors.SnapshotOf(drill.Election);
                var elapsed = clock.GetElapsedTime(sentAt);
                if (snapshot.Leader is { } leader && leader.Term > drill.PreviousTerm)
                    return await AttributeAsync(drill, leader, end.Token);

                if (elapsed >= timeout)
                    return Unchanged(drill, DescribeTimeout(snapshot, drill, elapsed));

                await ChangeSignal.WaitAsync(change, timeout - elapsed, end.Token);
            }
        }
        catch (OperationCanceledException)
        {
            return drill;
        }
    }

    private async Task<DrillRun> AttributeAsync(DrillRun drill, Leader next, CancellationToken cancellationToken)
    {
        if (!drill.TargetsLeader)
            return Unchanged(drill, $"{drill.Node} was not the leader; {next.NodeId} has been elected since");

        while (true)
        {
            var change = monitors.Changed.Next;
            var later = list.All.Where(other => IsLaterTestOfSameTerm(other, drill)).ToList();
            if (later.TrueForAll(other => other.State == DrillState.Refused))
                return drill with { State = DrillState.Changed, NextLeader = next };

            if (later.Exists(other => other.State is not (DrillState.Asked or DrillState.Refused)))
                return Unchanged(drill, "no leader change before the next test");

            // The next leader can be elected before the later test has its response, which has a timeout.
            await change.WaitAsync(cancellationToken);
        }
    }

    private static bool IsLaterTestOfSameTerm(DrillRun other, DrillRun drill) =>
        other.TargetsLeader && other.Number > drill.Number &&
        other.Election == drill.Election && other.PreviousTerm == drill.PreviousTerm;

    private static DrillRun Unchanged(DrillRun drill, string note) =>
        drill with { State = DrillState.Unchanged, Note = note };

    private static string DescribeTimeout(MonitorSnapshot snapshot, DrillRun drill, TimeSpan elapsed) =>
        snapshot switch
        {
            { Outage: not null } => "unknown: the election page cannot reach the store",
            { Leader: { } leader } => $"no leader change: {leader.NodeId} is still the leader in term {leader.Term}",
            _ when drill.PreviousLeader is null => "there is still no leader",
            _ => $"no leader after {DisplayFormat.Duration(elapsed)}",
        };
}
