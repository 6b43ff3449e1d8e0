using System.Diagnostics;
using OpenTelemetry;

namespace AspireElection.ServiceDefaults;

/// <summary>
/// Drops the traces of health probes, peer connections, live page updates and status polling, which would bury the
/// election traces. Other requests are named after their path, which is safe because there are few distinct paths.
/// </summary>
internal sealed class QuietProbes : BaseProcessor<Activity>
{
    private const string Request = "Microsoft.AspNetCore.Hosting.HttpRequestIn";

    /// <inheritdoc/>
    public override void OnEnd(Activity data)
    {
        if (data.OperationName != Request || data.GetTagItem("url.path") is not string path)
            return;
        if (path is "/health" or "/alive" or "/quorum" or "/election" or "/leader" or "/_election" or "/live")
            data.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        else if (data.DisplayName == Request)
            data.DisplayName = $"{data.GetTagItem("http.request.method")} {path}";
    }
}
