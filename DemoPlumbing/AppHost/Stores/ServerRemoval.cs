namespace AspireElection.AppHost;

/// <summary>Removes servers from the topology, so that Aspire does not wait for a container engine.</summary>
internal static class ServerRemoval
{
    /// <summary>Removes the servers without a substitute. Only the demo's projects can run without them.</summary>
    /// <exception cref="DistributedApplicationException">Another resource depends on such a server.</exception>
    public static void RemoveUnreplacedServers(this IDistributedApplicationBuilder builder, DeclaredTopology declared)
    {
        foreach (var server in declared.Containers)
        {
            builder.RemoveContainer(server);
            RemoveReference(declared.Worker, server);
            RemoveReference(declared.Page, server);
            if (builder.Resources.FirstOrDefault(resource => DependsOn(resource, server)) is { } dependent)
                throw new DistributedApplicationException(
                    $"{dependent.Name}: needs the server '{server.Name}', which runs only in a container or from a " +
                    "local installation, and not with --servers embedded, --store file or --store quorum");
        }
    }

    /// <summary>Removes a container, and prints which of its settings therefore have no effect.</summary>
    public static void RemoveContainer(this IDistributedApplicationBuilder builder, IResource container)
    {
        builder.Resources.Remove(container);
        foreach (var setting in container.Annotations.Select(DescribeContainerSetting).OfType<string>().Distinct())
            Console.WriteLine($"{container.Name}: {setting} needs a container, so the data starts empty on each run");
    }

#pragma warning disable ASPIREPERSISTENCE001 // WithLifetime adds this experimental annotation.
    private static string? DescribeContainerSetting(IResourceAnnotation annotation) => annotation switch
    {
        ContainerMountAnnotation mount => $"the volume at {mount.Target}",
        ContainerFileSystemCallbackAnnotation files => $"copying files to {files.DestinationPath}",
        ContainerLifetimeAnnotation or PersistenceAnnotation => "the lifetime setting",
        _ => null,
    };
#pragma warning restore ASPIREPERSISTENCE001

    private static bool DependsOn(IResource resource, IResource server) =>
        (resource as IResourceWithParent)?.Parent == server || resource.Annotations.Any(a => TargetOf(a) == server);

    private static void RemoveReference(IResourceBuilder<DotnetProjectResource> project, IResource server)
    {
        var annotations = project.Resource.Annotations;
        foreach (var annotation in annotations.Where(a => TargetOf(a) == server).ToList())
            annotations.Remove(annotation);

        // Aspire would wait forever for a value that contains the server's endpoint.
        project.WithEnvironment(context =>
        {
            foreach (var (name, _) in context.EnvironmentVariables.Where(v => RefersTo(v.Value, server)).ToList())
                context.EnvironmentVariables.Remove(name);
        });
    }

    private static bool RefersTo(object value, IResource server) => value switch
    {
        IResource resource => resource == server,
        IValueWithReferences composite => composite.References.Any(part => RefersTo(part, server)),
        _ => false,
    };

    private static IResource? TargetOf(IResourceAnnotation annotation) => annotation switch
    {
        WaitAnnotation wait => wait.Resource,
        ResourceRelationshipAnnotation relationship => relationship.Resource,
        _ => null,
    };
}
