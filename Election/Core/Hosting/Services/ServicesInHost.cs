using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

/// <summary>
/// The hosted services that a function of <c>AddHostedServices</c> did not add, because the host already had them.
/// </summary>
/// <param name="Classes">The classes of those services. Empty if the function has no hosted service.</param>
internal sealed record ServicesInHost(IReadOnlyList<Type> Classes)
{
    /// <summary>Any module may set up health checks or telemetry, whose services belong on every replica.</summary>
    private static readonly string[] Infrastructure = ["Microsoft.", "OpenTelemetry", "AspireElection.Hosting"];

    public IEnumerable<string> Problems => Classes.Select(Describe);

    public static string Describe(Type service) =>
        $"{service.Name} is also registered with the host, which would run it on every replica. Remove that " +
        "registration, or make it only inside AddHostedServices";

    /// <summary>A duplicate leaves no trace, so the function has to show what it would have added.</summary>
    public static ServicesInHost Find(IServiceCollection host, Action<IServiceCollection> register)
    {
        var before = host.ToHashSet();
        var empty = new ServiceCollection();
        try
        {
            register(empty);
        }
        catch (Exception)
        {
            // The function needs other registrations. What it has added until then still counts.
        }

        // The function may ignore its parameter and use the host's collection.
        foreach (var repeated in host.Where(descriptor => !before.Contains(descriptor)).ToList())
            host.Remove(repeated);

        return new([.. ClassesIn(empty).Intersect(ClassesIn(host)).Where(type => !IsInfrastructure(type))]);
    }

    private static IEnumerable<Type> ClassesIn(IServiceCollection services) => services
        .Where(descriptor => descriptor.ServiceType == typeof(IHostedService) && !descriptor.IsKeyedService)
        .Select(ServiceRegistration.ClassOf)
        .Where(type => !type.IsAbstract && type != typeof(object));

    private static bool IsInfrastructure(Type service) =>
        Infrastructure.Any(prefix => service.Namespace?.StartsWith(prefix, StringComparison.Ordinal) == true);
}
