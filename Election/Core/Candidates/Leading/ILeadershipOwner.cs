namespace AspireElection;

/// <summary>The candidate that a <see cref="Leadership"/> belongs to.</summary>
internal interface ILeadershipOwner
{
    /// <summary>Resigns, if this leadership is still the current one.</summary>
    Task ResignAsync(Leadership leadership);

    /// <summary>
    /// Updates the state after the trust window has closed, and before the tokens are canceled. Must neither run
    /// application code nor need a lock under which such code runs.
    /// </summary>
    void OnEnded(Leadership leadership);

    /// <summary>
    /// Queues the end for subscribers and callbacks, ahead of the next leader. Follows the cancellation, and must not
    /// run application code either.
    /// </summary>
    void PublishEnd(Leadership leadership, LossReason reason, DateTimeOffset at);

    /// <summary>Logs and measures the end. It is called last, and may block.</summary>
    void ReportEnd(Leadership leadership, LossReason reason, DateTimeOffset at);
}
