using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

/// <summary>Extension methods for running hosted services, such as a library's, only on the leader.</summary>
public static class HostedServiceElectionExtensions
{
    /// <summary>
    /// Adds a hosted service that runs only on the leader, with options, as in <c>AddHostedService&lt;T&gt;(options =>
    /// options.StartsOncePerProcess = false)</c>.
    /// </summary>
    /// <remarks>See <see cref="ElectionBuilder.AddHostedService{TService}(string)"/> for its lifecycle.</remarks>
    /// <param name="builder">The election.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="name">The name of the service. The default is the class name.</param>
    /// <typeparam name="TService">The type of the service.</typeparam>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddHostedService<[DynamicallyAccessedMembers(ServiceGraph.Constructors)] TService>(
        this ElectionBuilder builder, Action<HostedServiceOptions> configure, string? name = null)
        where TService : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.AddOnce(Configure(builder.Describe<TService>(name), configure));
    }

    /// <summary>Adds a hosted service that is created by a factory and runs only on the leader, with options.</summary>
    /// <param name="builder">The election.</param>
    /// <param name="factory">Creates the service for each start, from a separate scope.</param>
    /// <param name="configure">Configures the options.</param>
    /// <param name="name">The name of the service. The default is the name of <typeparamref name="TService"/>.</param>
    /// <typeparam name="TService">The type of the service.</typeparam>
    /// <returns>The builder, for chaining.</returns>
    /// <exception cref="ArgumentNullException">A required argument is null.</exception>
    public static ElectionBuilder AddHostedService<[DynamicallyAccessedMembers(ServiceGraph.Constructors)] TService>(
        this ElectionBuilder builder,
        Func<IServiceProvider, TService> factory,
        Action<HostedServiceOptions> configure,
        string? name = null)
        where TService : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(factory);
        return builder.AddService(Configure(builder.Describe<TService>(name), configure) with { Factory = factory });
    }

    /// <summary>
    /// Calls a function that registers services, as in <c>AddHostedServices(services =>
    /// services.AddHangfireServer())</c>. Its hosted services run only on the leader, in the order in which it adds
    /// them. Everything else stays in the container.
    /// </summary>
    /// <remarks>
    /// Each service has the lifecycle of <see cref="ElectionBuilder.AddHostedService{TService}(string)"/>. It is named
    /// after its class, with the suffix <c>-2</c>, <c>-3</c> and so on if an earlier service has the name. One that the
    /// host already has is not moved, and one that the election already has is not added again. If the host already has
    /// all of the function's hosted services, its start fails.
    /// </remarks>
    /// <param name="builder">The election.</param>
    /// <param name="register">
    /// Registers services. It is called immediately, with the host's service collection. If that adds no hosted
    /// service, it is called again with an empty collection, to find out whether the host already has them.
    /// </param>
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
            services.AddKeyedSingleton(builder.Election, ServicesInHost.Find(services, register));
        return builder;
    }

    private static ServiceRegistration Configure(ServiceRegistration service, Action<HostedServiceOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var options = new HostedServiceOptions();
        configure(options);
        return service with { Retry = options.Retry, StartsOncePerProcess = options.StartsOncePerProcess };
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
