using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>Finds the objects that the container has created for one start of a service.</summary>
internal static class ScopeObjects
{
    private const string ScopeType = "Microsoft.Extensions.DependencyInjection.ServiceLookup." +
        "ServiceProviderEngineScope, Microsoft.Extensions.DependencyInjection";

    /// <summary>The container has no public way to list a scope.</summary>
    private static readonly PropertyInfo? ResolvedServices =
        Type.GetType(ScopeType)?.GetProperty("ResolvedServices", BindingFlags.Instance | BindingFlags.NonPublic);

    private static readonly ConditionalWeakTable<IServiceProvider, List<object?>> Injected = [];

    /// <summary>Wraps a scope for the service's constructor, because a scope does not keep its transients.</summary>
    public static IServiceProvider RecordInjections(IServiceProvider scope) =>
        new Recorder(scope, Injected.GetOrCreateValue(scope));

    /// <summary>Lists what was injected into the service, and the scoped objects of the default container.</summary>
    public static IEnumerable<object> List(IServiceProvider scope)
    {
        List<object?> objects = [.. Injected.GetOrCreateValue(scope)];
        if (ResolvedServices?.DeclaringType!.IsInstanceOfType(scope) == true)
        {
            var resolved = (IDictionary)ResolvedServices.GetValue(scope)!;
            // The container locks this dictionary too.
            lock (resolved)
                objects.AddRange(resolved.Values.Cast<object?>());
        }

        // The container supplies an array for an IEnumerable<T>.
        return objects.SelectMany(each => each as object?[] ?? [each]).OfType<object>();
    }

    private sealed class Recorder(IServiceProvider scope, List<object?> injected) : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType) => Record(scope.GetService(serviceType));

        public object? GetKeyedService(Type serviceType, object? serviceKey) =>
            Record(scope.GetKeyedService(serviceType, serviceKey));

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            Record(scope.GetRequiredKeyedService(serviceType, serviceKey))!;

        private object? Record(object? service)
        {
            injected.Add(service);
            return service;
        }
    }
}
