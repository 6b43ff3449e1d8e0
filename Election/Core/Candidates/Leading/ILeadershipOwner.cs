namespace AspireElection;

/// <summary>The candidate that a <see cref="Leadership"/> belongs to.</summary>
internal interface ILeadershipOwner
{
    /// <summary>Resigns, if this leadership is still the current one.</summary>
    Task ResignAsync(Leadership leadership);

    /// <summary>
    /// Called once, after the trust window has closed and before the leadership's cancellation tokens are canceled.
    /// </summary>
    void OnEnded(Leadership leadership, LossReason reason, DateTimeOffset at);
}
