namespace AspireElection;

/// <summary>
/// A store could not be used. The message is one line for people: which server (never its password), what was found,
/// what to do.
/// </summary>
public sealed class StoreUnavailableException : Exception
{
    /// <summary>The store could not be used.</summary>
    public StoreUnavailableException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }

    /// <summary>
    /// Whether the server grants no lease as short as the candidacy's: trying again is of no use before one of both is changed.
    /// Default false; only etcd says so.
    /// </summary>
    public bool LeaseIsTooShort { get; init; }

    /// <summary>
    /// Whether the server persistently denies this node a permission that an election needs, so that retrying cannot
    /// succeed until it is granted. Default false. Only the Kubernetes store sets it, after 5 seconds of denials.
    /// </summary>
    public bool RightIsMissing { get; init; }

    /// <summary>Whether the server responds, but cannot host leases safely. Other requests to it may still succeed.</summary>
    internal bool IsUnsuitable { get; init; }
}
