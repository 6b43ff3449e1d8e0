namespace AspireElection.DemoPlumbing;

/// <summary>Formats the sentence that <c>GET /</c> returns about the current leader.</summary>
internal static class LeaderText
{
    public static string Format(ElectionSnapshot snapshot) => snapshot switch
    {
        { IsLeader: true } => "I am the leader",
        { Leader: null } => "I am a follower and there is no leader",
        { Leader: { Address: { } address } }
            when Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri.Port > 0 =>
            $"I am a follower and the leader is on port {uri.Port}",
        { Leader: var leader } => $"I am a follower and the leader is {leader.Address ?? leader.NodeId}",
    };
}
