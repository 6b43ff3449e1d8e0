namespace AspireElection;

/// <summary>Why a node is not known to be able to acquire the lease.</summary>
internal enum CampaignFailure
{
    /// <summary>The node campaigns normally, or not at all.</summary>
    None,

    /// <summary>A campaign or a renewal has failed, and no node has been seen to lead since.</summary>
    Failed,

    /// <summary>The store cannot host this node's leases safely, whether or not another node leads.</summary>
    Unsuitable,
}
