using System.Collections.Immutable;
using System.Globalization;

namespace AspireElection.Resources;

/// <summary>
/// Names the replicas of a project <c>worker-1</c>, <c>worker-2</c> and so on, instead of with a random suffix.
/// </summary>
/// <remarks>
/// Aspire does not generate replica names for a project that already has an annotation listing its instances. That
/// annotation is internal to Aspire. If a version of Aspire changes it, the replicas and their nodes fall back to
/// Aspire's generated names.
/// </remarks>
internal static class ReplicaNames
{
    private const string Aspire = "Aspire.Hosting.ApplicationModel";

    /// <summary>
    /// Sets the number of replicas and gives each a name that serves as both resource name and node ID.
    /// </summary>
    public static IResourceBuilder<ProjectResource> WithNamedReplicas(
        this IResourceBuilder<ProjectResource> project, int replicas)
    {
        if (TryCreateInstancesAnnotation(project.Resource.Name, replicas) is { } named) project.WithAnnotation(named);
        return project
            .WithReplicas(replicas)
            // Clear NODE_ID, or all replicas could inherit the same node ID from the AppHost. An empty value counts as
            // unset.
            .WithEnvironment("NODE_ID", "");
    }

    /// <summary>
    /// Creates Aspire's internal annotation that lists a project's replicas, by reflection. Returns null if this
    /// version of Aspire lacks it.
    /// </summary>
    internal static IResourceAnnotation? TryCreateInstancesAnnotation(string project, int replicas)
    {
        var aspire = typeof(IResourceAnnotation).Assembly;
        if (aspire.GetType($"{Aspire}.DcpInstance") is not { } type
            || type.GetConstructor([typeof(string), typeof(string), typeof(int)]) is not { } instance
            || aspire.GetType($"{Aspire}.DcpInstancesAnnotation")
                ?.GetConstructor([typeof(ImmutableArray<>).MakeGenericType(type)]) is not { } annotation)
        {
            return null;
        }

        var instances = Array.CreateInstance(type, replicas);
        for (var i = 0; i < replicas; i++)
        {
            var number = (i + 1).ToString(CultureInfo.InvariantCulture);
            instances.SetValue(instance.Invoke([$"{project}-{number}", number, i]), i);
        }

        var toImmutable = new Func<object[], ImmutableArray<object>>(ImmutableArray.Create).Method
            .GetGenericMethodDefinition()
            .MakeGenericMethod(type);
        return (IResourceAnnotation)annotation.Invoke([toImmutable.Invoke(null, [instances])]);
    }
}
