using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using OpenTelemetry;

namespace AspireElection.ServiceDefaults;

/// <summary>
/// Drops the traces of health probes, peer connections, live page updates and status polling, which would bury the
/// election traces. Other requests are named after their route, such as <c>GET /orders/{id}</c>.
/// </summary>
internal sealed class RequestTraceFilter(IHttpContextAccessor requests) : BaseProcessor<Activity>
{
    private const string RequestOperation = "Microsoft.AspNetCore.Hosting.HttpRequestIn";

    /// <inheritdoc/>
    public override void OnEnd(Activity data)
    {
        if (data.OperationName != RequestOperation || data.GetTagItem("url.path") is not string path)
            return;
        if (path is "/health" or "/alive" or "/quorum" or "/election" or "/leader" or "/_election" or "/live")
            data.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        else if (data.DisplayName == RequestOperation)
            data.DisplayName = GetName(data);
    }

    /// <summary>.NET 10 does not add the route to the activity, but ends it while the request is current.</summary>
    private string GetName(Activity request)
    {
        var method = $"{request.GetTagItem("http.request.method")}";
        var endpoint = requests.HttpContext?.GetEndpoint() as RouteEndpoint;
        return endpoint?.RoutePattern.RawText is { } route ? $"{method} {route}" : method;
    }
}
