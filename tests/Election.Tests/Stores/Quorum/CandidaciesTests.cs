using AspireElection.Tests.Simulation;
using AspireElection.Timing;

namespace AspireElection.Stores.Quorum;

/// <summary>Tests which of the candidacies waiting at one peer campaigns.</summary>
public sealed class CandidaciesTests
{
    [Fact]
    public void Earlier_candidacy_wins_a_tie_unless_it_has_seen_a_later_term_than_the_peer()
    {
        var clock = new SimulatedClock();
        var lease = TimeSpan.FromSeconds(1);
        var earlier = new WaitingCandidacy(new Candidacy("e", new CandidateId("n", "2"), lease));
        var later = new WaitingCandidacy(new Candidacy("e", new CandidateId("n", "1"), lease));
        var end = clock.After(lease);
        earlier.Candidacy.Saw(new Sighting(new Leader("old", "1", null, 7, DateTimeOffset.UnixEpoch), end));
        var candidacies = new Candidacies(clock);
        candidacies.Add(earlier);
        candidacies.Add(later);

        Assert.Same(earlier, candidacies.Best(term: 7, out _));
        Assert.Same(later, candidacies.Best(term: 6, out var lookAt));
        Assert.Equal(end, lookAt);
        clock.Skip(lease);
        Assert.Same(earlier, candidacies.Best(term: 6, out _));
    }
}
