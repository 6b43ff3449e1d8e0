using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.ServiceDefaults;

/// <summary>
/// Writes a health report as one line: the status, followed by the name and status of each failing check.
/// Anyone can read the line, so it omits the descriptions, which quote exceptions.
/// </summary>
internal static class HealthLine
{
    public static Task WriteAsync(HttpContext context, HealthReport report)
    {
        var failing = report.Entries
            .Where(e => e.Value.Status != HealthStatus.Healthy)
            .Select(e => $"{e.Key}: {e.Value.Status}");
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(string.Join("; ", failing.Prepend(report.Status.ToString())) + "\n");
    }
}
