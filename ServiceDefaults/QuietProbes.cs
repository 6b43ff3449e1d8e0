using System.Diagnostics;
using OpenTelemetry;

namespace AspireElection.ServiceDefaults;

/// <summary>
/// Drops the traces of health probes, of the connections between peers and to open pages, and of who only looks: they would bury those of the elections. What
/// is left is called by its path, which no request of ours has more than a few of.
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
