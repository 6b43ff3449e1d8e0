using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>
/// Calls public members of Autofac by name, because the library does not depend on it. A call throws if the
/// application's version lacks a member.
/// </summary>
internal static class AutofacApi
{
    private const string Provider =
        "Autofac.Extensions.DependencyInjection.AutofacServiceProvider, Autofac.Extensions.DependencyInjection";

    private const string Registration = "Autofac.Core.IComponentRegistration, Autofac";

    private static readonly PropertyInfo? Scope = Type.GetType(Provider)?.GetProperty("LifetimeScope");
    private static readonly PropertyInfo? Sharing = Type.GetType(Registration)?.GetProperty("Sharing");
    private static readonly PropertyInfo? Lifetime = Type.GetType(Registration)?.GetProperty("Lifetime");
    private static readonly PropertyInfo? Activator = Type.GetType(Registration)?.GetProperty("Activator");

    private static readonly PropertyInfo? Registry =
        Type.GetType("Autofac.IComponentContext, Autofac")?.GetProperty("ComponentRegistry");

    private static readonly MethodInfo? RegistrationsFor =
        Type.GetType("Autofac.Core.IComponentRegistry, Autofac")?.GetMethod("RegistrationsFor");

    private static readonly MethodInfo? MiddlewareFor =
        Type.GetType("Autofac.Core.IComponentRegistry, Autofac")?.GetMethod("ServiceMiddlewareFor");

    private static readonly PropertyInfo? Phase =
        Type.GetType("Autofac.Core.Resolving.Pipeline.IResolveMiddleware, Autofac")?.GetProperty("Phase");

    private static readonly PropertyInfo? LimitType =
        Type.GetType("Autofac.Core.IInstanceActivator, Autofac")?.GetProperty("LimitType");

    private static readonly ConstructorInfo? TypedService =
        Type.GetType("Autofac.Core.TypedService, Autofac")?.GetConstructor([typeof(Type)]);

    private static readonly ConstructorInfo? KeyedService =
        Type.GetType("Autofac.Core.KeyedService, Autofac")?.GetConstructor([typeof(object), typeof(Type)]);

    public static bool IsProvider(IServiceProvider services) =>
        Scope?.DeclaringType!.IsInstanceOfType(services) == true;

    /// <summary>A generic decorator has no registration, but every decorator is middleware of its service.</summary>
    public static bool HasDecorator(IServiceProvider services, Type type, object? key) =>
        Query(MiddlewareFor!, services, type, key).Any(step => Phase!.GetValue(step)!.ToString() == "Decoration");

    /// <summary>Lists the registrations of a service. The default one comes first.</summary>
    public static IEnumerable<AutofacRegistration> RegistrationsOf(IServiceProvider services, Type type, object? key) =>
        Query(RegistrationsFor!, services, type, key).Select(Read);

    private static IEnumerable<object> Query(MethodInfo query, IServiceProvider services, Type type, object? key)
    {
        var registry = Registry!.GetValue(Scope!.GetValue(services));
        var service = key is null ? TypedService!.Invoke([type]) : KeyedService!.Invoke([key, type]);
        return (IEnumerable<object>)query.Invoke(registry, [service])!;
    }

    private static AutofacRegistration Read(object registration)
    {
        var activator = Activator!.GetValue(registration)!;
        var isClass = activator.GetType().Name == "ReflectionActivator";
        return new(LifetimeOf(registration), (Type)LimitType!.GetValue(activator)!, isClass);
    }

    private static ServiceLifetime LifetimeOf(object registration)
    {
        if (Sharing!.GetValue(registration)!.ToString() != "Shared")
            return ServiceLifetime.Transient;

        // A job's scope has no tag, so it gets no separate instance of a service that belongs to a tagged scope.
        var isScoped = Lifetime!.GetValue(registration)!.GetType().Name == "CurrentScopeLifetime";
        return isScoped ? ServiceLifetime.Scoped : ServiceLifetime.Singleton;
    }
}

/// <summary>One registration in an Autofac container.</summary>
/// <param name="Lifetime">The equivalent of the registered lifetime.</param>
/// <param name="Type">The most specific type that the instances are known to have.</param>
/// <param name="IsClass">Whether Autofac calls a constructor of that type, and not a lambda.</param>
internal sealed record AutofacRegistration(ServiceLifetime Lifetime, Type Type, bool IsClass);
