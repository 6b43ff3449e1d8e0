using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

/// <summary>Extension methods for running the hosted services of a library or module only on the leader.</summary>
public static class HostedServiceElectionExtensions
{
    /// <summary>
    /// Calls a function that registers services, as in <c>AddHostedServices(services =>
    /// services.AddHangfireServer())</c>. Its hosted services run only on the leader, in the order in which it adds
    /// them. Everything else stays in the container.
    /// </summary>
    /// <remarks>
    /// Each service has the lifecycle of <see cref="ElectionBuilder.AddHostedService{TService}(string)"/>. It is named
    /// after its class, with the suffix <c>-2</c>, <c>-3</c> and so on if an earlier service has the name. One that the
    /// host already has is not moved, and one that the election already has is not added again. A function that adds
    /// none is reported with a warning.
    /// </remarks>
    /// <param name="builder">The election.</param>
    /// <param name="register">Registers services. It is called immediately, with the host's service collection.</param>
    /// <param name="configure">Configures the options.</param>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddHostedServices(
        this ElectionBuilder builder,
        Action<IServiceCollection> register,
        Action<HostedServiceOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(register);
        var (services, options) = (builder.Services, new HostedServiceOptions());
        configure?.Invoke(options);
        // A library looks for its hosted service before it adds one, so it must find those that the election has.
        List<ServiceDescriptor> known =
            [.. builder.Registered<ServiceRegistration>().Select(r => r.InHost).OfType<ServiceDescriptor>()];
        known.ForEach(services.Add);
        var before = services.ToHashSet();
        register(services);
        var added = services.Where(r => r.ServiceType == typeof(IHostedService) && !r.IsKeyedService)
            .Where(r => !before.Contains(r))
            .ToList();
        foreach (var descriptor in known.Concat(added))
            services.Remove(descriptor);
        foreach (var descriptor in added)
        {
            var instance = descriptor.ImplementationInstance;
            var type = descriptor.ImplementationType ?? typeof(IHostedService);
            builder.AddService(new ServiceRegistration(ChooseName(builder, descriptor), type, services)
            {
                Factory = instance is null ? descriptor.ImplementationFactory : _ => instance,
                IgnoresSingleton = true,
                Origin = descriptor,
                Retry = options.Retry,
                StartsOncePerProcess = options.StartsOncePerProcess,
            });
        }

        if (added.Count == 0)
            services.AddKeyedSingleton(builder.Election, new EmptyServiceGroup());
        return builder;
    }

    /// <summary>A factory that does not reveal the service's class is named after the class that declares it.</summary>
    private static string ChooseName(ElectionBuilder builder, ServiceDescriptor descriptor)
    {
        var factory = descriptor.ImplementationFactory;
        var type = ServiceRegistration.ClassOf(descriptor);
        if (type == typeof(IHostedService) || type == typeof(object))
            type = factory!.Method.DeclaringType ?? type;
        while (type.Name.StartsWith('<') && type.DeclaringType is { } outer)
            type = outer;
        var name = string.Concat(type.Name.TakeWhile(c => c != '`').Where(char.IsAsciiLetterOrDigit).Take(100));
        var taken = builder.Registered<ServiceRegistration>().Select(r => r.Name).ToHashSet();
        return Enumerable.Range(1, taken.Count + 1)
            .Select(number => number == 1 && name.Length > 0 ? name : FormattableString.Invariant($"{name}-{number}"))
            .First(candidate => !taken.Contains(candidate));
    }
}

/// <summary>Marks an election for which a function of <c>AddHostedServices</c> added no hosted service.</summary>
internal sealed class EmptyServiceGroup;
