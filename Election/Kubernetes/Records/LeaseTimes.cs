using k8s.Models;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Chooses <c>acquireTime</c> and <c>renewTime</c> so that client-go detects every renewal.</summary>
/// <remarks>
/// client-go restarts its expiry timer only if the spec differs from the one that it read last, and it compares both
/// times in whole seconds. It polls, so no pair of seconds may occur twice in a term. Therefore <c>renewTime</c> never
/// decreases, and each further renewal within one second moves <c>acquireTime</c> back by a second, which no elector
/// uses for expiry. Advancing <c>renewTime</c> instead would let it drift into the future without limit.
/// </remarks>
internal static class LeaseTimes
{
    /// <param name="previous">The Lease spec that this term wrote last, or null for a new term.</param>
    /// <param name="termStart">When the term began.</param>
    /// <param name="now">The server's time, which is an estimate and can step back.</param>
    public static (DateTime AcquireTime, DateTime RenewTime) Next(
        V1LeaseSpec? previous, DateTimeOffset termStart, DateTimeOffset now)
    {
        var (acquired, renewed) = (WithFraction(termStart.UtcDateTime), WithFraction(now.UtcDateTime));
        if (previous?.RenewTime?.ToUniversalTime() is not { } lastRenewed)
            return (acquired, renewed);
        if (renewed < lastRenewed.AddMicroseconds(1))
            renewed = WithFraction(lastRenewed.AddMicroseconds(1));
        if (renewed.Ticks / TimeSpan.TicksPerSecond == lastRenewed.Ticks / TimeSpan.TicksPerSecond)
            acquired = (previous.AcquireTime?.ToUniversalTime() ?? acquired).AddSeconds(-1);
        return (acquired, renewed);
    }

    /// <summary>
    /// Adds a microsecond to a whole second, which the Kubernetes client would serialize without a fraction and the API
    /// server would reject.
    /// </summary>
    private static DateTime WithFraction(DateTime time) =>
        time.Ticks % TimeSpan.TicksPerSecond < TimeSpan.TicksPerMicrosecond ? time.AddMicroseconds(1) : time;
}
