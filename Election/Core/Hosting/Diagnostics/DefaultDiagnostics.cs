using AspireElection.Jobs;
using AspireElection.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace AspireElection.Hosting;

/// <summary>
/// Registers the metrics, traces and health checks of a host's elections. Exporters and endpoints are left to the
/// application.
/// </summary>
internal static class DefaultDiagnostics
{
    public static void AddTo(IServiceCollection services)
    {
        services.ConfigureOpenTelemetryMeterProvider(static (provider, metrics) =>
        {
            if (ElectionsWhere(provider, static options => !options.DisableMetrics).Any())
                metrics.AddMeter(ElectionTelemetry.Name);
        });
        services.ConfigureOpenTelemetryTracerProvider(static (provider, tracing) =>
        {
            if (ElectionsWhere(provider, static options => !options.DisableTracing).Any())
                tracing.AddSource(ElectionTelemetry.Name);
        });
        services.AddLogging().AddHealthChecks();
        services.AddOptions<HealthCheckServiceOptions>().PostConfigure<IServiceProvider>(AddHealthChecks);
    }

    /// <summary>OpenTelemetry records nothing until its providers exist, which the host's start would ensure.</summary>
    public static void StartProviders(IServiceProvider services) =>
        _ = (services.GetService<MeterProvider>(), services.GetService<TracerProvider>());

    /// <summary>Runs last, so that an application's check of the same name takes precedence.</summary>
    private static void AddHealthChecks(HealthCheckServiceOptions checks, IServiceProvider services)
    {
        var names = checks.Registrations.Select(check => check.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var registered = services.GetService<IServiceProviderIsKeyedService>();
        foreach (var election in ElectionsWhere(services, static options => !options.DisableHealthChecks))
        {
            // An outage affects all replicas, so an unhealthy result would take all of them out of the load balancer.
            Add(StoreCheck.NameOf(election), host => new StoreCheck(host.GetElection(election), HealthStatus.Degraded));
            if (services.GetKeyedServices<ServiceRegistration>(election).Any() ||
                services.GetKeyedServices<PartitionRegistration>(election).Any() ||
                registered?.IsKeyedService(typeof(ILeaderJob), election) != false)
                Add($"election {election} jobs", host => CreateWorkCheck(host, election, isForPartitions: false));
            if (services.GetKeyedServices<PartitionRegistration>(election).Any())
                Add($"election {election} partitions", host => CreateWorkCheck(host, election, isForPartitions: true));
            if (registered?.IsKeyedService(typeof(IReplicaCache), election) != false)
                Add($"election {election} caches", host => CreateCachesCheck(host, election));
        }

        void Add(string name, Func<IServiceProvider, IHealthCheck> create)
        {
            if (names.Add(name))
                checks.Registrations.Add(new HealthCheckRegistration(name, create, HealthStatus.Degraded, tags: null));
        }
    }

    private static CachesCheck CreateCachesCheck(IServiceProvider services, string election) =>
        new(services.GetKeyedServices<IReplicaCache>(election));

    private static WorkCheck CreateWorkCheck(IServiceProvider services, string election, bool isForPartitions)
    {
        var controller = services.GetRequiredKeyedService<WorkloadController>(election);
        return new WorkCheck(controller, services.GetElection(election).Context.Clock, isForPartitions);
    }

    private static IEnumerable<string> ElectionsWhere(
        IServiceProvider services, Func<ElectionOptions, bool> condition) =>
        ElectionName.AllOf(services).Where(election =>
        {
            try
            {
                return condition(CandidateFactory.GetOptions(services, election));
            }
            catch (OptionsValidationException)
            {
                // Host startup reports all validation errors together.
                return false;
            }
        });
}
