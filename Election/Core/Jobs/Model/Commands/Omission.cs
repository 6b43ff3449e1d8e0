namespace AspireElection.Jobs;

/// <summary>Why a command for all partitions does not run a key.</summary>
internal enum Omission
{
    /// <summary>The occurrence is outside the key's times, or the key source first returned the key after it.</summary>
    DidNotExist,

    /// <summary>The key's schedule has no past occurrence at the command's time or on its date.</summary>
    WasNotDue,

    /// <summary>The key source has paused the key.</summary>
    IsPaused,

    /// <summary>The key's time zone is unknown, so it starts no run.</summary>
    HasUnknownZone,
}
