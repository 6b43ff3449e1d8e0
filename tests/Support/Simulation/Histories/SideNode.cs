namespace AspireElection.Tests.Histories;

/// <summary>
/// A node's candidate in an additional (side) election, which shares database sessions with the main election.
/// </summary>
internal sealed class SideNode(
    History history, Node node, Host host, string election, int priority, Candidate candidate)
{
    public Node Node => node;

    public Host Host => host;

    public string Election => election;

    public int Priority => priority;

    public Candidate Candidate => candidate;

    /// <summary>The leadership that the candidate currently reports, if any.</summary>
    public Leadership? Held { get; private set; }

    public void Resign() => host.Post(_ => _ = candidate.ResignAsync(), null);

    /// <summary>Records any change in the candidate's leadership. Called after each simulation step.</summary>
    public void Observe()
    {
        if (!host.IsRunning)
            return;
        var held = candidate.IsLeader ? candidate.Leadership : null;
        if (held == Held)
            return;
        Held = held;
        if (held is not null)
            history.SideChecker!.OnSideLeadershipStarted(this, held);
    }
}
