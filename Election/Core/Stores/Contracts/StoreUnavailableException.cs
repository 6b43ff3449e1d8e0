namespace AspireElection;

/// <summary>
/// The exception that is thrown when a store is unreachable, refuses a request or is misconfigured. The message is a
/// single line that names the server (never its password), the problem and the remedy.
/// </summary>
public sealed class StoreUnavailableException : Exception
{
    /// <summary>Initializes a new instance with a message and an optional cause.</summary>
    public StoreUnavailableException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }

    /// <summary>
    /// Gets a value indicating whether the lease duration is below the server's minimum, so that retrying cannot
    /// succeed until one of them is changed. The default is false. Only the etcd store sets it.
    /// </summary>
    public bool LeaseIsTooShort { get; init; }

    /// <summary>
    /// Gets a value indicating whether the server persistently denies a permission that the election needs, so that
    /// retrying cannot succeed until it is granted. The default is false. Only the Kubernetes store sets it, after 5
    /// seconds of denials.
    /// </summary>
    public bool IsPermissionDenied { get; init; }

    /// <summary>
    /// Whether the server responds, but cannot host leases safely. Other requests to it may still succeed.
    /// </summary>
    internal bool IsUnsuitable { get; init; }

    /// <summary>Whether a failover test has caused the failure, while the store itself may be available.</summary>
    internal bool IsInjected { get; init; }

    /// <summary>Whether a write was refused because the ledger has reached its maximum size.</summary>
    internal bool IsLedgerFull { get; init; }

    /// <summary>Whether the server has refused the credentials or a permission, which waiting does not fix.</summary>
    internal bool IsDenied { get => field || IsPermissionDenied; init; }
}
