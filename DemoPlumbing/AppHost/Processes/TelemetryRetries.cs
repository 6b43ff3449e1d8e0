namespace AspireElection.AppHost;

/// <summary>Prevents telemetry export from delaying the exit of a process.</summary>
internal static class TelemetryRetries
{
    /// <summary>Disables the in-memory retries of telemetry exports, which Aspire enables.</summary>
    /// <remarks>
    /// If the OTLP endpoint is down, export retries delay the exit by 15 s and the process is killed; a worker's
    /// graceful resignation must not wait for that. No telemetry is lost while the Aspire dashboard starts, because
    /// Aspire's control plane listens on its behalf and holds the requests until it is ready.
    /// </remarks>
    public static IResourceBuilder<DotnetProjectResource> WithoutTelemetryRetries(
        this IResourceBuilder<DotnetProjectResource> project) =>
        project.WithEnvironment(context => context.EnvironmentVariables.Remove("OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY"));
}
