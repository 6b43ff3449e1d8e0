using AspireElection.Stores.Quorum;
using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Tests.Quorum;

/// <summary>Tests which candidate a quorum peer campaigns for when several are waiting at that peer.</summary>
public sealed class CandidaciesTests
{
    [Fact]
    public void Earlier_candidacy_wins_a_priority_tie_unless_it_has_seen_a_later_term_than_its_Raft_peer()
    {
        var clock = new SimulatedClock();
        var leaseDuration = TimeSpan.FromSeconds(1);
        var earlier = new WaitingCandidacy(new Candidacy("e", new CandidateId("n", "2"), leaseDuration));
        var later = new WaitingCandidacy(new Candidacy("e", new CandidateId("n", "1"), leaseDuration));
        var end = clock.After(leaseDuration);
        earlier.Candidacy.Saw(new Sighting(new Leader("old", "1", null, 7, DateTimeOffset.UnixEpoch), end));
        var candidacies = new Candidacies(clock);
        candidacies.Add(earlier);
        candidacies.Add(later);

        Assert.Same(earlier, candidacies.FindBest(term: 7, out _));
        Assert.Same(later, candidacies.FindBest(term: 6, out var recheckAt));
        Assert.Equal(end, recheckAt);
        clock.Skip(leaseDuration);
        Assert.Same(earlier, candidacies.FindBest(term: 6, out _));
    }
}
