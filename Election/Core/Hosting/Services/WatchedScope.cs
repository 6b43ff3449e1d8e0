using System.Collections;
using System.Reflection;
using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>
/// A scope that shows <see cref="Leftovers"/> which objects a service receives, also in the scopes that it creates.
/// </summary>
internal sealed class WatchedScope(IServiceProvider scope, IServiceScopeFactory scopes)
    : IKeyedServiceProvider, IServiceScopeFactory, IServiceScope, IAsyncDisposable
{
    private const string DefaultScope = "Microsoft.Extensions.DependencyInjection.ServiceLookup." +
        "ServiceProviderEngineScope, Microsoft.Extensions.DependencyInjection";

    /// <summary>The container has no public way to list the objects of a scope.</summary>
    private static readonly PropertyInfo? ResolvedServices =
        Type.GetType(DefaultScope)?.GetProperty("ResolvedServices", BindingFlags.Instance | BindingFlags.NonPublic);

    public IServiceProvider ServiceProvider => this;

    /// <summary>Creates a service. The scope of another container is not wrapped, because its users cast it.</summary>
    public static object Create(IServiceProvider scope, Func<IServiceProvider, object> create) =>
        Leftovers.Current is not null && ResolvedServices?.DeclaringType == scope.GetType()
            ? create(new WatchedScope(scope, scope.GetRequiredService<IServiceScopeFactory>()))
            : Leftovers.Exempt(() => create(scope));

    public object? GetService(Type serviceType) =>
        serviceType == typeof(IServiceProvider) || serviceType == typeof(IServiceScopeFactory)
            ? this
            : Resolve(() => scope.GetService(serviceType));

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        Resolve(() => scope.GetKeyedService(serviceType, serviceKey));

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        Resolve(() => scope.GetRequiredKeyedService(serviceType, serviceKey))!;

    public IServiceScope CreateScope() => new WatchedScope(scopes.CreateScope().ServiceProvider, scopes);

    public void Dispose() => ((IDisposable)scope).Dispose();

    public ValueTask DisposeAsync() => ((IAsyncDisposable)scope).DisposeAsync();

    private object? Resolve(Func<object?> resolve)
    {
        // The container may create singletons, whose timers are not the service's.
        var service = Leftovers.Exempt(resolve);
        if (Leftovers.Current is not { IsFull: false } leftovers)
            return service;

        // A scope does not keep its transients. The container supplies an array for an IEnumerable<T>.
        leftovers.Record(service as object?[] ?? [service]);
        var resolved = (IDictionary)ResolvedServices!.GetValue(scope)!;
        // The container locks this dictionary too.
        lock (resolved)
            leftovers.Record(resolved.Values);

        return service;
    }
}
