namespace AspireElection.Stores;

/// <summary>Checks before the host starts whether a server is safe to use.</summary>
/// <exception cref="StoreUnavailableException">
/// The server is unsuitable, which fails the start. Any other failure is ignored.
/// </exception>
internal delegate Task StartCheck(CancellationToken cancellationToken);
