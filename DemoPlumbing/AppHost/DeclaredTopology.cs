namespace AspireElection.AppHost;

/// <summary>The resources that <c>AppHost.cs</c> declares. They are found by type, so they can have any name.</summary>
internal sealed class DeclaredTopology(IDistributedApplicationBuilder builder)
{
    public IResourceBuilder<ProjectResource> Worker { get; } = FindProject<Projects.Workers>(builder);

    public IResourceBuilder<ProjectResource> Page { get; } = FindProject<Projects.Dashboard>(builder);

    /// <summary>The servers that have been neither replaced nor removed.</summary>
    public List<IResourceWithConnectionString> Containers =>
        [.. builder.Resources.OfType<IResourceWithConnectionString>().Where(IsServerContainer)];

    /// <summary>Returns the name of the store that a server or database provides, or null.</summary>
    public static string? KindOf(IResource resource) => resource switch
    {
        RedisResource => "redis",
        PostgresServerResource or PostgresDatabaseResource => "postgres",
        EtcdContainer => "etcd",
        LocalServerResource local => KindOf(local.Declared),
        _ => null,
    };

    /// <summary>Returns a server or database of each kind, preferring one that the workers reference.</summary>
    public Dictionary<string, IResourceWithConnectionString> FindConnections() => Worker.Resource.Annotations
        .OfType<ResourceRelationshipAnnotation>()
        .Where(relationship => relationship.Type == "Reference")
        .Select(relationship => relationship.Resource)
        .Concat(builder.Resources)
        .OfType<IResourceWithConnectionString>()
        .Where(resource => KindOf(resource) is not null)
        .DistinctBy(KindOf)
        .ToDictionary(resource => KindOf(resource)!);

    private static bool IsServerContainer(IResource resource) =>
        resource is ContainerResource && KindOf(resource) is not null;

    private static IResourceBuilder<ProjectResource> FindProject<TProject>(IDistributedApplicationBuilder builder)
        where TProject : IProjectMetadata, new()
    {
        var path = new TProject().ProjectPath;
        var project = builder.Resources.OfType<ProjectResource>()
            .FirstOrDefault(resource => resource.GetProjectMetadata().ProjectPath == path);
        return builder.CreateResourceBuilder(project ?? throw new DistributedApplicationException(
            $"The demo needs the project {typeof(TProject).Name}; add it to AppHost.cs, or delete the Demo lines"));
    }
}
