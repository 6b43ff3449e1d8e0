using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>A service that the container passes to a constructor.</summary>
/// <param name="Lifetime">The registered or observed lifetime.</param>
/// <param name="TransientClass">The class of a transient service, if it is known; otherwise null.</param>
internal sealed record Dependency(ServiceLifetime Lifetime, Type? TransientClass = null);
