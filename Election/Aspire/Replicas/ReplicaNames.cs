using System.Collections.Immutable;
using System.Globalization;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AspireElection.Resources;

/// <summary>
/// Names the replicas of a project <c>worker-1</c>, <c>worker-2</c> and so on, instead of with a random suffix.
/// </summary>
/// <remarks>
/// Aspire takes the names from an annotation that lists a project's instances. That annotation is internal to Aspire.
/// If a version of Aspire changes it, the replicas and their nodes fall back to Aspire's generated names.
/// </remarks>
internal static partial class ReplicaNames
{
    private const string Aspire = "Aspire.Hosting.ApplicationModel";

    private static readonly ConstructorInfo? Instance =
        FindType("DcpInstance")?.GetConstructor([typeof(string), typeof(string), typeof(int)]);

    private static readonly ConstructorInfo? Annotation = Instance?.DeclaringType is { } type
        ? FindType("DcpInstancesAnnotation")?.GetConstructor([typeof(ImmutableArray<>).MakeGenericType(type)])
        : null;

    private static bool s_hasLoggedFallback;

    /// <summary>Gives each replica a name that serves as both resource name and default node ID.</summary>
    [AspireExportIgnore(Reason = "It is a part of WithElection.")]
    public static IResourceBuilder<T> WithNamedReplicas<T>(this IResourceBuilder<T> project)
        where T : IResourceWithEnvironment
    {
        // The number of replicas is final only when the application starts.
        project.ApplicationBuilder.Eventing.Subscribe<BeforeStartEvent>((starting, _) =>
        {
            Rename(project.Resource, starting.Services);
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
        if (Instance?.DeclaringType is not { } type || Annotation is null)
            return null;

        var instances = Array.CreateInstance(type, replicas);
        for (var i = 0; i < replicas; i++)
        {
            var number = (i + 1).ToString(CultureInfo.InvariantCulture);
            instances.SetValue(Instance.Invoke([$"{project}-{number}", number, i]), i);
        }

        var toImmutable = new Func<object[], ImmutableArray<object>>(ImmutableArray.Create).Method
            .GetGenericMethodDefinition()
            .MakeGenericMethod(type);
        return (IResourceAnnotation)Annotation.Invoke([toImmutable.Invoke(null, [instances])]);
    }

    private static Type? FindType(string name) => typeof(IResourceAnnotation).Assembly.GetType($"{Aspire}.{name}");

    private static void Rename(IResource project, IServiceProvider services)
    {
        if (TryCreateInstancesAnnotation(project.Name, project.GetReplicaCount()) is not { } named)
        {
            if (!Interlocked.Exchange(ref s_hasLoggedFallback, true))
                LogFallback(services.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(ReplicaNames)));

            return;
        }

        foreach (var generated in project.Annotations.Where(a => a.GetType() == named.GetType()).ToList())
            project.Annotations.Remove(generated);
        project.Annotations.Add(named);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "WithElection cannot number the replicas with this version of Aspire, so their names and node IDs " +
            "have random suffixes. Update AspireElection.Aspire")]
    private static partial void LogFallback(ILogger logger);
}
