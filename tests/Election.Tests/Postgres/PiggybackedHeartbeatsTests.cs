using AspireElection.Stores.Postgres;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Postgres;

/// <summary>Tests the heartbeats that a waiting candidate sends with its PostgreSQL wait statement.</summary>
public sealed class PiggybackedHeartbeatsTests
{
    private static readonly Member s_self = new("election", new CandidateId("node-1", "1"), Role.Follower, 0, null, 0);

    private readonly SimulatedClock _clock = new();
    private readonly PiggybackedHeartbeats _heartbeats;

    public PiggybackedHeartbeatsTests() => _heartbeats = new PiggybackedHeartbeats(_clock);

    [Fact]
    public void A_heartbeat_already_sent_with_a_wait_statement_is_not_resent_and_returns_the_cached_members()
    {
        Assert.Null(_heartbeats.RecordHeartbeat(s_self));
        _heartbeats.RecordResponse(s_self, [s_self]);
        _clock.Skip(TimeSpan.FromSeconds(10));
        var members = _heartbeats.RecordHeartbeat(s_self);
        Assert.IsType<CachedMembers>(members);
        Assert.Equal([s_self], members);
    }

    [Fact]
    public void A_heartbeat_is_sent_immediately_if_it_changed_or_the_cached_response_is_old()
    {
        Assert.Null(_heartbeats.RecordHeartbeat(s_self));
        _heartbeats.RecordResponse(s_self, [s_self]);
        _clock.Skip(TimeSpan.FromSeconds(10));
        Assert.Null(_heartbeats.RecordHeartbeat(s_self with { Role = Role.Candidate }));
        _heartbeats.RecordResponse(s_self, [s_self]);
        _clock.Skip(TimeSpan.FromSeconds(16));
        Assert.Null(_heartbeats.RecordHeartbeat(s_self with { Priority = 1 }));
    }
}
