using System.Collections.Immutable;
using System.Globalization;

namespace AspireElection.Resources;

/// <summary>
/// Names the replicas of a project <c>worker-1</c>, <c>worker-2</c> and so on, instead of with a random suffix.
/// </summary>
/// <remarks>
/// Aspire takes the names from an annotation that lists a project's instances. That annotation is internal to Aspire.
/// If a version of Aspire changes it, the replicas and their nodes fall back to Aspire's generated names.
/// </remarks>
internal static class ReplicaNames
{
    private const string Aspire = "Aspire.Hosting.ApplicationModel";

    /// <summary>Gives each replica a name that serves as both resource name and default node ID.</summary>
    public static IResourceBuilder<T> WithNamedReplicas<T>(this IResourceBuilder<T> project)
        where T : IResourceWithEnvironment
    {
        // The number of replicas is final only when the application starts.
        project.ApplicationBuilder.Eventing.Subscribe<BeforeStartEvent>((_, _) =>
        {
            Rename(project.Resource);
            return Task.CompletedTask;
        });
        // Clear NODE_ID, or all replicas could inherit the same node ID from the AppHost. An empty value counts as
        // unset.
        return project.WithEnvironment("NODE_ID", "");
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

    private static void Rename(IResource project)
    {
        if (TryCreateInstancesAnnotation(project.Name, project.GetReplicaCount()) is not { } named)
            return;
        foreach (var generated in project.Annotations.Where(a => a.GetType() == named.GetType()).ToList())
            project.Annotations.Remove(generated);
        project.Annotations.Add(named);
    }
}
