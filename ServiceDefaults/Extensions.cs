using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Trace;

namespace AspireElection.ServiceDefaults;

/// <summary>Configures the telemetry and health checks that all services of this application share.</summary>
/// <remarks>
/// Unlike Aspire's template, it has no service discovery or HTTP resilience, because no service calls another by name,
/// and no instrumentation packages, because .NET emits these spans and metrics itself. The health endpoints exist in
/// every environment, because the deployments probe them.
/// </remarks>
public static class Extensions
{
    /// <summary>The tag of liveness checks, as opposed to readiness checks.</summary>
    public const string LiveTag = "live";

    private const string SuppressActivityDataSwitch = "Microsoft.AspNetCore.Hosting.SuppressActivityOpenTelemetryData";

    private static readonly string[] Meters =
    [
        "AspireElection", "Npgsql", "Microsoft.AspNetCore.Hosting", "System.Net.Http", "System.Runtime",
    ];

    private static readonly string[] Sources =
    [
        "AspireElection", "AspireElection.Workers", "Npgsql", "Microsoft.AspNetCore", "System.Net.Http",
    ];

    /// <summary>Adds telemetry and health checks.</summary>
    public static TBuilder AddServiceDefaults<TBuilder>(this TBuilder builder)
        where TBuilder : IHostApplicationBuilder
    {
        builder.ConfigureOpenTelemetry();
        builder.Services.AddHealthChecks().AddCheck("self", () => HealthCheckResult.Healthy(), [LiveTag]);
        return builder;
    }

    /// <summary>
    /// Maps <c>/health</c>, which runs all checks, and <c>/alive</c>, which runs those tagged <see cref="LiveTag"/>.
    /// Both respond with 200 or 503, and with one line that includes the reason for any failure.
    /// </summary>
    public static WebApplication MapDefaultEndpoints(this WebApplication app)
    {
        app.MapHealthChecks("/health", new HealthCheckOptions { ResponseWriter = HealthLine.WriteAsync });
        app.MapHealthChecks("/alive", new HealthCheckOptions
        {
            Predicate = check => check.Tags.Contains(LiveTag),
            ResponseWriter = HealthLine.WriteAsync,
        });
        return app;
    }

    private static void ConfigureOpenTelemetry(this IHostApplicationBuilder builder)
    {
        // By default request activities have no name or attributes, which are needed to filter out health probes.
        if (!AppContext.TryGetSwitch(SuppressActivityDataSwitch, out _))
            AppContext.SetSwitch(SuppressActivityDataSwitch, false);
        builder.Logging.AddOpenTelemetry(logging =>
        {
            logging.IncludeFormattedMessage = true;
            logging.IncludeScopes = true;
        });
        builder.Services.AddHttpContextAccessor();
        var telemetry = builder.Services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics.AddMeter(Meters))
            .WithTracing(tracing => tracing.AddSource(Sources).AddProcessor<RequestTraceFilter>());
        if (!string.IsNullOrWhiteSpace(builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"]))
            telemetry.UseOtlpExporter();
    }
}
