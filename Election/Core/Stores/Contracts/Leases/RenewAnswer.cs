namespace AspireElection;

/// <summary>
/// Specifies the result of a lease renewal. An exception or timeout means that the result is unknown: the request may
/// or may not have been applied, so it neither extends nor ends the trust window.
/// </summary>
public enum RenewAnswer
{
    /// <summary>The term still holds the lease, for a full lease duration from when the request was sent.</summary>
    Renewed,

    /// <summary>The term no longer holds the lease, and the leadership ends immediately.</summary>
    Lost,
}
