namespace AspireElection;

/// <summary>The candidate for which a <see cref="MemberHeartbeat"/> sends heartbeats.</summary>
internal interface IHeartbeatSource
{
    /// <summary>Returns the member record for the next heartbeat.</summary>
    Member Describe();

    /// <summary>Called after a heartbeat has returned the member list.</summary>
    void OnMembersUpdated();
}
