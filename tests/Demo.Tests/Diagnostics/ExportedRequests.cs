using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Trace;

namespace AspireElection.Tests.Diagnostics;

/// <summary>Collects the request spans that an application exports.</summary>
internal sealed class ExportedRequests : BaseExporter<Activity>
{
    private readonly ConcurrentQueue<Activity> _spans = new();

    /// <summary>
    /// A span ends after its response was sent, so this is complete only when the application has stopped.
    /// </summary>
    public IReadOnlyList<Activity> Spans => [.. _spans];

    public IEnumerable<string?> Paths => Spans.Select(span => span.GetTagItem("url.path") as string);

    public static ExportedRequests Of(IServiceProvider services)
    {
        var exporter = new ExportedRequests();
        services.GetRequiredService<TracerProvider>().AddProcessor(new SimpleActivityExportProcessor(exporter));
        return exporter;
    }

    public override ExportResult Export(in Batch<Activity> batch)
    {
        foreach (var span in batch)
        {
            if (span.Kind == ActivityKind.Server)
                _spans.Enqueue(span);
        }

        return ExportResult.Success;
    }
}
