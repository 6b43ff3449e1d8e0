namespace AspireElection;

/// <summary>Timeouts for a store's requests to its server.</summary>
internal static class RequestTimeout
{
    /// <summary>The timeout of a request that is not bounded by a lease duration.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(5);

    /// <summary>The timeout of a cleanup request that only frees something earlier than lease expiry would.</summary>
    public static readonly TimeSpan Cleanup = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns one third of the lease duration, up to <see cref="Max"/>, which leaves time for a retry before the
    /// lease expires.
    /// </summary>
    public static TimeSpan ForLease(TimeSpan leaseDuration) => leaseDuration / 3 < Max ? leaseDuration / 3 : Max;
}
