namespace AspireElection.Tests.Servers;

/// <summary>The tests of this collection share one PostgreSQL server, and each uses a unique election name.</summary>
[CollectionDefinition(Name)]
public sealed class SharedPostgres : ICollectionFixture<PostgresServer>
{
    public const string Name = "postgres";
}

/// <summary>
/// Tests of PostgreSQL sessions that many elections share. They use a separate server, so they run in parallel with
/// <see cref="SharedPostgres"/>.
/// </summary>
[CollectionDefinition(Name)]
public sealed class SharedSessionsPostgres : ICollectionFixture<PostgresServer>
{
    public const string Name = "postgres, shared sessions";
}

/// <summary>The tests of this collection share one API server, and each uses a separate namespace.</summary>
[CollectionDefinition(Name)]
public sealed class SharedKubernetes : ICollectionFixture<KubernetesServer>
{
    public const string Name = "kubernetes";
}
