namespace AspireElection.Tests.Histories;

/// <summary>Defects that can be enabled in the simulated environment to verify that the checkers detect them.</summary>
internal enum WorldMutant
{
    None,

    /// <summary>The boot clock of a host stops while the host is suspended.</summary>
    ClockStopsDuringSuspend,

    /// <summary>The fenced resource does not check fencing tokens.</summary>
    RegisterComparesNoToken,

    /// <summary>A reply is matched to whichever request is waiting, not to the one that caused it.</summary>
    ReplyOfAnEarlierRequest,
}
