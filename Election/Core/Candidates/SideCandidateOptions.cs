using AspireElection.Stores;

namespace AspireElection;

/// <summary>Derives the options of a candidate that the library runs for a node, such as for a partition.</summary>
internal static class SideCandidateOptions
{
    /// <summary>Returns the node's ID, durations and failover mode, without its priority or address.</summary>
    public static ElectionOptions Of(CandidateCore node)
    {
        var (times, failover) = (node.Context.Times, node.Loop.Failover.Mode);
        return new ElectionOptions
        {
            NodeId = node.Id.NodeId,
            InstanceId = null,
            LeaseDuration = times.LeaseDuration,
            RenewPeriod = times.RenewPeriod,
            Margin = times.Margin,
            RetryPeriod = times.RetryPeriod,
            DrainLimit = times.DrainLimit,
            FailoverOnProcessExit = failover.OnProcessExit,
            // Unless the leases already share a session, each partition would cost a connection and a thread, and a
            // connection reset would interrupt a migration.
            FailoverOnDisconnect = failover.OnDisconnect && StoreCapabilities.Of(node.Context.Store).RenewsInSession,
        };
    }
}
