namespace AspireElection;

/// <summary>Specifies the role of a node in an election.</summary>
public enum Role
{
    /// <summary>The node has not started, or has stopped.</summary>
    Stopped,

    /// <summary>Another node is the leader.</summary>
    Follower,

    /// <summary>The node is campaigning and knows of no leader.</summary>
    Candidate,

    /// <summary>The node is the leader.</summary>
    Leader,

    /// <summary>The node does not campaign: it is an observer, is on standby or waits for its migrations.</summary>
    Observer,
}
