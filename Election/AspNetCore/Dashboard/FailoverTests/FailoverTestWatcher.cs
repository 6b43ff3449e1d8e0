using AspireElection.Dashboard.Commands;
using AspireElection.Dashboard.Formatting;
using AspireElection.Dashboard.Watching;
using AspireElection.Timing;

namespace AspireElection.Dashboard.FailoverTests;

/// <summary>
/// Waits for the result of a failover test. A leader change is credited to at most one test: the last one that the
/// previous leader has accepted.
/// </summary>
internal sealed class FailoverTestWatcher(
    ElectionMonitors monitors, CommandList list, TimeProvider clock, IHostApplicationLifetime lifetime)
{
    /// <summary>Returns the failover test with its result, or unchanged if it is rejected or the host stops.</summary>
    public async Task<CommandRun> WaitForResultAsync(CommandRun test, TimeSpan timeout, CancellationToken rejected)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(rejected, lifetime.ApplicationStopping);
        var sentAt = clock.GetTimestamp();
        try
        {
            while (true)
            {
                var change = monitors.Changed.Next;
                var snapshot = monitors.SnapshotOf(test.Election);
                var elapsed = clock.GetElapsedTime(sentAt);
                if (snapshot.Leader is { } leader && leader.Term > test.PreviousTerm)
                    return await AttributeAsync(test, leader, end.Token);

                if (elapsed >= timeout)
                    return Unchanged(test, DescribeTimeout(snapshot, test, elapsed));

                await change.CompletesWithinAsync(timeout - elapsed, clock, end.Token);
                end.Token.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException)
        {
            return test;
        }
    }

    private async Task<CommandRun> AttributeAsync(CommandRun test, Leader next, CancellationToken cancellationToken)
    {
        if (!test.TargetsLeader)
            return Unchanged(test, $"{test.Node} was not the leader; {next.NodeId} has been elected since");

        while (true)
        {
            var change = monitors.Changed.Next;
            var later = list.All.Where(other => IsLaterTestOfSameTerm(other, test)).ToList();
            if (later.TrueForAll(other => other.State == CommandState.Refused))
                return test with { State = CommandState.Changed, NextLeader = next };

            if (later.Exists(other => other.State is not (CommandState.Asked or CommandState.Refused)))
                return Unchanged(test, "no leader change before the next test");

            // The next leader can be elected before the later test has its response, which has a timeout.
            await change.WaitAsync(cancellationToken);
        }
    }

    private static bool IsLaterTestOfSameTerm(CommandRun other, CommandRun test) =>
        other.TargetsLeader && other.Number > test.Number &&
        other.Election == test.Election && other.PreviousTerm == test.PreviousTerm;

    private static CommandRun Unchanged(CommandRun test, string note) =>
        test with { State = CommandState.Unchanged, Note = note };

    private static string DescribeTimeout(MonitorSnapshot snapshot, CommandRun test, TimeSpan elapsed) =>
        snapshot switch
        {
            { Outage: not null } => "unknown: the election page cannot reach the store",
            { Leader: { } leader } when test.IsTooShort =>
                $"no leader change, as expected: the fault was shorter than the lease of {leader.NodeId}",
            { Leader: { } leader } => $"no leader change: {leader.NodeId} is still the leader in term {leader.Term}",
            _ when test.PreviousLeader is null => "there is still no leader",
            _ => $"no leader after {DisplayFormat.Duration(elapsed)}",
        };
}
