namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// Raises an event when the majority is lost, when the number of reachable peers changes while it is lost, and when it
/// is restored.
/// </summary>
internal sealed class Reachability(Outbox outbox)
{
    private int? _missing;

    public void Answered(int reachable, int eligible)
    {
        if (reachable > eligible / 2)
        {
            if (_missing is not null)
                outbox.Events.Add(new MajorityBack());
            _missing = null;
        }
        else if (_missing != reachable)
        {
            _missing = reachable;
            outbox.Events.Add(new MajorityMissing(reachable, eligible));
        }
    }

    /// <summary>Records a message from a leader, which implies that a majority is or just was reachable.</summary>
    public void LeaderHeard() => Answered(1, 1);
}
