using AspireElection.Stores.Quorum;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Quorum;

/// <summary>The tombstones of members that left eventually expire, however often peers exchange them.</summary>
public sealed class MemberTableTests
{
    [Fact]
    public void A_departed_members_tombstone_expires_even_if_peers_restart_in_turn_and_exchange_it()
    {
        var clock = new SimulatedClock();
        MemberTable[] tables = [new("e", clock), new("e", clock)];
        var gone = new CandidateId("n", "1");
        tables[0].RecordHeartbeat(new Member("e", gone, Role.Follower, 0, null, 0));
        tables[0].Leave(gone);
        tables[1].Merge(tables[0].Rows());
        Assert.True(
            Assert.Single(tables[1].Rows()).IsTombstone, "a peer accepts a recent tombstone for an unknown member");
        for (var minute = 1; minute <= 40; minute++)
        {
            // The peers restart in turn and receive the tombstone from each other, which restarts its retention period.
            clock.Skip(TimeSpan.FromMinutes(1));
            tables[minute % 2].Merge(tables[1 - (minute % 2)].Rows());
            if (minute % 5 == 0)
                tables[minute / 5 % 2] = new MemberTable("e", clock);
        }

        Assert.Empty(tables[0].Rows().Concat(tables[1].Rows()));
    }
}
