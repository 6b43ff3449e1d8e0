using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.ServiceDefaults;

/// <summary>
/// Writes a health report as one line: the status, followed by the description of each failing check.
/// </summary>
internal static class HealthLine
{
    public static Task WriteAsync(HttpContext context, HealthReport report)
    {
        var reasons = report.Entries
            .Where(e => e.Value.Status != HealthStatus.Healthy)
            .Select(e => e.Value.Description ?? e.Key);
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(string.Join("; ", reasons.Prepend(report.Status.ToString())) + "\n");
    }
}
