namespace AspireElection.AppHost;

/// <summary>The resources that <c>AppHost.cs</c> declares. They can have any name.</summary>
internal sealed class DeclaredTopology(IDistributedApplicationBuilder builder)
{
    public IResourceBuilder<DotnetProjectResource> Worker { get; } = FindProject(builder, "Workers");

    public IResourceBuilder<DotnetProjectResource> Page { get; } = FindProject(builder, "Dashboard");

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

    private static IResourceBuilder<DotnetProjectResource> FindProject(
        IDistributedApplicationBuilder builder, string name)
    {
        var project = builder.Resources.OfType<DotnetProjectResource>()
            .FirstOrDefault(each => Path.GetFileName(each.GetProjectMetadata().ProjectPath) == $"{name}.csproj");
        return builder.CreateResourceBuilder(project ?? throw new DistributedApplicationException(
            $"The demo needs the project {name}; add it to AppHost.cs, or delete the Demo lines"));
    }
}
