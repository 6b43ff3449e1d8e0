namespace AspireElection.Stores.Quorum.Protocol;

/// <summary>
/// Raises an event when the majority is lost, when the number of reachable peers changes while it is lost, and when it
/// is restored.
/// </summary>
internal sealed class Reachability(Outbox outbox)
{
    private int? _reachableWithoutMajority;

    public void Update(int reachable, int eligible)
    {
        if (reachable > eligible / 2)
        {
            if (_reachableWithoutMajority is not null)
                outbox.Events.Add(new MajorityRestored());
            _reachableWithoutMajority = null;
        }
        else if (_reachableWithoutMajority != reachable)
        {
            _reachableWithoutMajority = reachable;
            outbox.Events.Add(new MajorityLost(reachable, eligible));
        }
    }

    /// <summary>Records a message from a leader, which implies that a majority is or just was reachable.</summary>
    public void OnLeaderContact() => Update(1, 1);
}
