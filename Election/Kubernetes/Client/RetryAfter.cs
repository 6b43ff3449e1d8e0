using System.Net.Http.Headers;
using k8s.Autorest;

namespace AspireElection.Stores.Kubernetes;

/// <summary>Reads the <c>Retry-After</c> header of an error response.</summary>
internal static class RetryAfter
{
    /// <summary>Returns the requested delay up to a limit, or zero if the header is missing or invalid.</summary>
    public static TimeSpan GetDelay(HttpOperationException httpError, DateTimeOffset serverTime, TimeSpan limit)
    {
        if (!httpError.Response.Headers.TryGetValue("Retry-After", out var values) ||
            !RetryConditionHeaderValue.TryParse(values.FirstOrDefault(), out var header))
            return TimeSpan.Zero;
        var delay = header.Delta ?? header.Date - serverTime ?? TimeSpan.Zero;
        return TimeSpan.FromTicks(Math.Clamp(delay.Ticks, 0, limit.Ticks));
    }
}
