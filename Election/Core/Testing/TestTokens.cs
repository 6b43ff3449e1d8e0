namespace AspireElection.Testing;

/// <summary>Chooses the token of a <see cref="TestLeadership"/>. Tests often share a database's fence.</summary>
internal static class TestTokens
{
    private static readonly Lock Gate = new();
    private static readonly Dictionary<string, (long Token, string NodeId)> Highest = [];

    /// <summary>Returns the requested token or, for 0, one that no earlier test of this process makes stale.</summary>
    public static long Choose(long requested, string election, string nodeId)
    {
        lock (Gate)
        {
            var highest = Highest.GetValueOrDefault(election, (Token: 1, NodeId: nodeId));
            // A fence refuses the same token from another node.
            var current = highest.NodeId == nodeId ? highest.Token : highest.Token + 1;
            var token = requested == 0 ? current : requested;
            if (token > highest.Token)
                Highest[election] = (token, nodeId);

            return token;
        }
    }
}
