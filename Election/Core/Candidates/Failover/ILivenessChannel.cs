namespace AspireElection.Failover;

/// <summary>A local channel that a process keeps open for as long as it lives, so that others see it exit.</summary>
internal interface ILivenessChannel
{
    /// <summary>The name of this process's channel. If null, other nodes wait for its leases to expire.</summary>
    string? OwnName { get; }

    /// <summary>Waits until another process's channel closes.</summary>
    /// <returns>A check whether that process is gone, or null if it is not visible from this one.</returns>
    Task<Func<bool>?> WaitForCloseAsync(string name);

    /// <summary>Whether the operating system reports that the channel's process is gone; false in any doubt.</summary>
    bool HasExited(string name);
}
