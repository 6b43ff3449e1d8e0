namespace AspireElection.Partitions;

/// <summary>What one node is doing about one partition. The values are the characters of a stored report.</summary>
internal enum SlotState : byte
{
    None = (byte)'-',

    /// <summary>The node is in the queue for the lease.</summary>
    Waiting = (byte)'w',

    /// <summary>The node's campaign fails, although it can report.</summary>
    Blocked = (byte)'b',

    Owned = (byte)'o',
    Running = (byte)'r',
    Failed = (byte)'f',

    /// <summary>
    /// The job's last run failed in an earlier term, or a fence has refused this term, so the failure says nothing
    /// about this node. A <see cref="NodeReport"/> stores it with the character of <see cref="Failed"/>.
    /// </summary>
    FailedEarlier = 0x80,
}

internal static class SlotStates
{
    public static bool IsHeld(this SlotState state) =>
        state is SlotState.Owned or SlotState.Running || state.HasFailed();

    public static bool HasFailed(this SlotState state) => state is SlotState.Failed or SlotState.FailedEarlier;
}
