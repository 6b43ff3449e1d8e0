using AspireElection.DemoPlumbing;

namespace AspireElection.Tests.Workers;

/// <summary>Tests the sentence that a worker returns for <c>GET /</c>.</summary>
public sealed class LeaderTextTests
{
    [Theory]
    [InlineData("http://127.0.0.1:8081", "I am a follower and the leader is on port 8081")]
    [InlineData("http://10.0.0.7:80", "I am a follower and the leader is on port 80")]
    [InlineData(null, "I am a follower and the leader is n2")]
    [InlineData("somewhere", "I am a follower and the leader is somewhere")]
    public void A_follower_reports_the_port_address_or_ID_of_the_leader(string? address, string text) =>
        Assert.Equal(text, LeaderText.Format(CreateSnapshot(new Leader("n2", "x", address, 5, default))));

    private static ElectionSnapshot CreateSnapshot(Leader? leader) =>
        new("e", "memory", new CandidateId("n1", "y"), Role.Follower, 5, false, leader, TimeSpan.Zero, 0, 1, []);
}
