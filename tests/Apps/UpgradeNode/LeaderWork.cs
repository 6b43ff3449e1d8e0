namespace AspireElection.UpgradeNode;

/// <summary>Prints when each term of this node begins and ends.</summary>
internal sealed class LeaderWork
{
    private volatile Term? _lastTerm;

    /// <summary>The node's current or most recent term, or null if it has never led.</summary>
    public Term? LastTerm => _lastTerm;

    public async Task RunAsync(Leadership leadership)
    {
        _lastTerm = leadership.Term;
        new NodeEvent(NodeEventKind.Began, Workload.Election, leadership.Term).Print();
        await Task.Delay(Timeout.Infinite, leadership.Resigning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        new NodeEvent(NodeEventKind.Ended, Workload.Election, leadership.Term).Print();
    }
}
