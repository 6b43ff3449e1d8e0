using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.DemoPlumbing;

/// <summary>Undoes registrations of an entry file that the demo's flags override.</summary>
internal static class ServiceRemoval
{
    /// <summary>Removes and returns the services whose declared or implementing type matches.</summary>
    public static List<ServiceDescriptor> RemoveWhere(this IServiceCollection services, Func<Type, bool> matches)
    {
        var removed = services.Where(service => TypesOf(service).OfType<Type>().Any(matches)).ToList();
        removed.ForEach(service => services.Remove(service));
        return removed;
    }

    private static Type?[] TypesOf(ServiceDescriptor service) =>
        [service.ServiceType, service.ImplementationType, service.ImplementationFactory?.Method.ReturnType];
}
