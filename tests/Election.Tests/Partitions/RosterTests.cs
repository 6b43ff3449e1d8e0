using AspireElection.Partitions;
using Microsoft.Extensions.Time.Testing;

namespace AspireElection.Tests.Partitions;

public sealed class RosterTests
{
    private static readonly CandidateId Self = new("self", "1");
    private static readonly CandidateId Other = new("other", "1");
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public void After_an_outage_a_node_gets_one_more_timeout_but_not_one_for_each_slow_tick()
    {
        var (roster, crashed) = (new Roster(_clock, Self), Report(Other));
        roster.Update([Report(Self), crashed]);

        _clock.Advance(Timeout * 2);
        roster.Update([Report(Self), crashed]);
        Assert.NotNull(roster.Find(Other));

        _clock.Advance(Timeout * 2);
        roster.Update([Report(Self), crashed]);
        Assert.Null(roster.Find(Other));
    }

    [Fact]
    public void A_node_that_crashed_before_the_first_read_is_unresponsive_until_it_reports()
    {
        var (roster, crashed) = (new Roster(_clock, Self), Report(Other));
        _clock.Advance(Timeout * 2);

        roster.Update([Report(Self), crashed]);
        Assert.Null(roster.Find(Other));

        roster.Update([Report(Self), Report(Other)]);
        Assert.NotNull(roster.Find(Other));
    }

    private Member Report(CandidateId node) => new(
        "shop..Relay..plan",
        node,
        Role.Follower,
        0,
        new NodeReport(1, 1, 1, Timeout, [], null).ToText(),
        0,
        LastHeartbeat: _clock.GetUtcNow());
}
