using AspireElection.Partitions;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Partitions;

public sealed class MoveHistoryTests
{
    private static readonly CandidateId Stopping = new("stopping", "1");
    private static readonly CandidateId Next = new("next", "1");

    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void A_planner_that_takes_over_during_a_drain_records_only_the_real_move()
    {
        var roster = new Roster(_clock, Next);
        var history = new MoveHistory(roster);
        var plan = PartitionPlan.Unassigned(1) with { Assignments = [new Assignment(Next)] };

        roster.Update([Report(Stopping, SlotState.Running), Report(Next, SlotState.Waiting)]);
        Assert.Empty(history.Find(plan, _clock.GetUtcNow()));
        history.Remember(plan);

        roster.Update([Report(Stopping, SlotState.None), Report(Next, SlotState.Running)]);
        var move = Assert.Single(history.Find(plan, _clock.GetUtcNow()));
        Assert.Equal((Stopping, Next, false), (move.From, move.To, move.IsFailover));
    }

    private Member Report(CandidateId node, SlotState state) => new(
        "shop..Relay..plan",
        node,
        Role.Follower,
        0,
        new NodeReport(1, 1, node == Stopping ? 0 : 1, TimeSpan.FromSeconds(4), [state], null).ToText(),
        0,
        LastHeartbeat: _clock.GetUtcNow());
}
