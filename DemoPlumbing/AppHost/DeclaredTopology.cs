namespace AspireElection.AppHost;

/// <summary>The resources that <c>AppHost.cs</c> declares.</summary>
internal sealed class DeclaredTopology(IDistributedApplicationBuilder builder)
{
    public IResourceBuilder<RedisResource> Redis { get; } = builder.CreateResourceBuilder<RedisResource>("redis");

    public IResourceBuilder<PostgresServerResource> Postgres { get; } =
        builder.CreateResourceBuilder<PostgresServerResource>("postgres");

    public IResourceBuilder<ProjectResource> Worker { get; } = builder.CreateResourceBuilder<ProjectResource>("worker");

    public IResourceBuilder<ProjectResource> Page { get; } =
        builder.CreateResourceBuilder<ProjectResource>("dashboard");
}
