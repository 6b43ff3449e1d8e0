using System.Runtime.CompilerServices;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AspireElection.Hosting;

/// <summary>The state shared by the hosted services of one election.</summary>
/// <param name="Registrations">The services, in the order in which they were added.</param>
/// <param name="Graph">The host's service registrations.</param>
/// <param name="Scopes">Creates a dependency injection scope for each start of a hosted service.</param>
/// <param name="Host">The host's startup timeout and concurrency settings.</param>
/// <param name="DrainLimit">The time allowed for the hosted services to stop.</param>
/// <param name="Runtime">The clock for timeouts, and the threads on which services start.</param>
/// <param name="Logger">The election's logger.</param>
internal sealed record HostedServices(
    IReadOnlyList<ServiceRegistration> Registrations,
    ServiceGraph Graph,
    IServiceScopeFactory Scopes,
    HostOptions Host,
    TimeSpan DrainLimit,
    ElectionRuntime Runtime,
    ILogger Logger)
{
    private readonly ConditionalWeakTable<Leadership, ServiceOrder> _orders = [];

    public TimeProvider Clock => Runtime.Clock;

    public ServiceOrder OrderOf(Leadership leadership) =>
        _orders.GetValue(leadership, _ => new ServiceOrder(Registrations, Host, leadership, Clock));
}
