using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AspireElection.Hosting;

/// <summary>A hosted service that was added to an election.</summary>
/// <param name="Name">The job name of the service.</param>
/// <param name="Type">The class of the service, or the type that the factory returns.</param>
/// <param name="Factory">
/// The factory, or null if the service is created by its constructor or is a registered singleton.
/// </param>
/// <param name="RestartsAfterReturn">True for <see cref="ElectionBuilder.AddLeaderService{TService}"/>.</param>
internal sealed record ServiceRegistration(
    string Name,
    [DynamicallyAccessedMembers(ServiceGraph.Constructors)]
    [property: DynamicallyAccessedMembers(ServiceGraph.Constructors)]
    Type Type,
    Func<IServiceProvider, IHostedService>? Factory,
    bool RestartsAfterReturn)
{
    /// <summary>Whether each partition needs a separate instance, even if the class is also a singleton.</summary>
    public bool IsPartitioned { get; init; }

    /// <summary>Returns why the service cannot be created, or null if it can.</summary>
    public string? Validate(ServiceGraph graph) =>
        Factory is null && FindSingleton(graph) is null ? graph.FindMissingDependency(Type) : null;

    /// <summary>
    /// Gets the instance for one start of the hosted service. A singleton outlives the term, and the host disposes it.
    /// </summary>
    public (IHostedService Service, bool IsSingleton) Resolve(ServiceGraph graph, IServiceProvider scope)
    {
        if (Factory is not null)
        {
            var created = Factory(scope)
                ?? throw new InvalidOperationException($"The factory of the hosted service '{Name}' returned null.");
            return (created, graph.IsSingleton(created));
        }

        return FindSingleton(graph) is { } registered
            ? (registered, true)
            : ((IHostedService)ActivatorUtilities.CreateInstance(scope, Type), false);
    }

    private IHostedService? FindSingleton(ServiceGraph graph) =>
        IsPartitioned ? null : (IHostedService?)graph.SingletonsOf(Type, includeKeyed: false).FirstOrDefault();
}
