using System.Diagnostics;
using OpenTelemetry;

namespace AspireElection.ServiceDefaults;

/// <summary>
/// Drops the traces of health probes, peer connections, live page updates and status polling, which would bury the
/// election traces. Other requests are named after their path, which is safe because there are few distinct paths.
/// </summary>
internal sealed class RequestTraceFilter : BaseProcessor<Activity>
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
            data.DisplayName = $"{data.GetTagItem("http.request.method")} {path}";
    }
}
