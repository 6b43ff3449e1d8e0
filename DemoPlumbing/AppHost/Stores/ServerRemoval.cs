namespace AspireElection.AppHost;

/// <summary>Removes servers from the topology, so that Aspire does not wait for a container engine.</summary>
internal static class ServerRemoval
{
    /// <summary>Removes each server, and undoes the projects' <c>WithReference</c> and <c>WaitFor</c> on it.</summary>
    public static void RemoveServers(
        this IDistributedApplicationBuilder builder, IEnumerable<IResourceBuilder<IResource>> servers)
    {
        foreach (var server in servers.Select(s => s.Resource))
        {
            builder.Resources.Remove(server);
            foreach (var project in builder.Resources.OfType<ProjectResource>())
                RemoveReference(builder.CreateResourceBuilder(project), server);
        }
    }

    private static void RemoveReference(IResourceBuilder<ProjectResource> project, IResource server)
    {
        var annotations = project.Resource.Annotations;
        foreach (var annotation in annotations.Where(a => TargetOf(a) == server).ToList())
            annotations.Remove(annotation);

        // Callbacks run in order, so a replacement that is referenced later keeps its variables.
        project.WithEnvironment(context =>
        {
            foreach (var name in context.EnvironmentVariables.Keys.Where(IsOfServer).ToList())
                context.EnvironmentVariables.Remove(name);
        });

        bool IsOfServer(string variable) => variable == $"ConnectionStrings__{server.Name}"
            || variable.StartsWith($"{server.Name}_", StringComparison.OrdinalIgnoreCase);
    }

    private static IResource? TargetOf(IResourceAnnotation annotation) => annotation switch
    {
        WaitAnnotation wait => wait.Resource,
        ResourceRelationshipAnnotation relationship => relationship.Resource,
        _ => null,
    };
}
