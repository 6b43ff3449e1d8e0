using AspireElection.Telemetry;
using AspireElection.Timing;

namespace AspireElection;

/// <summary>Releases a lease after its leader has stepped down. If a release fails, the lease expires.</summary>
internal static class LeaseRelease
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Releases the lease in a handover. A shutdown waits only briefly for a store that hangs.</summary>
    public static async Task ReleaseAsync(ElectionContext context, Term term, bool isShutdown)
    {
        var leaseDuration = context.Times.LeaseDuration;
        var timeout = isShutdown ? Shorten(leaseDuration) : leaseDuration;
        try
        {
            // A release ends no outage, because a store may complete it without a response from its server.
            await ReleaseWithinAsync(context, term, timeout);
        }
        catch (Exception exception)
        {
            context.Health.RecordFailure(exception);
            ElectionLog.ReleaseFailed(context.Logger, term.Election, term.Token, context.Health.Error);
        }
    }

    /// <summary>
    /// Releases the lease after the term has expired or was lost. The store may still hold the lease, if a renewal was
    /// applied and its response lost, and other nodes should not wait for it to expire. The timeout is short, because
    /// the store is probably unavailable and the next campaign waits for this release.
    /// </summary>
    public static async Task ReleaseEndedTermAsync(ElectionContext context, Term term)
    {
        try
        {
            await ReleaseWithinAsync(context, term, Shorten(context.Times.RetryPeriod));
        }
        catch (Exception exception)
        {
            context.Health.RecordFailure(exception);
        }
    }

    private static async Task ReleaseWithinAsync(ElectionContext context, Term term, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout, context.Clock);
        await context.Store.ReleaseAsync(term, limit.Token).WithTimeout(timeout, context.Clock);
    }

    private static TimeSpan Shorten(TimeSpan timeout) => timeout < ShortTimeout ? timeout : ShortTimeout;
}
