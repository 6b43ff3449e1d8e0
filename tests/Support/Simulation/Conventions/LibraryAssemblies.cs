using System.Reflection;
using AspireElection.Hosting;

namespace AspireElection.Tests.Conventions;

/// <summary>The assemblies of the packages.</summary>
internal static class LibraryAssemblies
{
    /// <summary>The assemblies that a reference to Election.csproj brings in.</summary>
    public static IReadOnlyList<Assembly> All { get; } =
    [
        .. new[]
        {
            typeof(Candidate),
            typeof(RedisElectionExtensions),
            typeof(PostgresElectionExtensions),
            typeof(SqlElectionExtensions),
            typeof(EtcdElectionExtensions),
            typeof(KubernetesElectionExtensions),
            typeof(QuorumElectionExtensions),
        }
            .Select(t => t.Assembly),
    ];

    /// <summary>The packages that the metapackage does not include, except for the one for an AppHost.</summary>
    public static IReadOnlyList<Assembly> Separate { get; } =
    [
        .. new[] { "AspNetCore", "EntityFrameworkCore", "AzureBlob", "Conformance" }
            .Select(name => Assembly.Load($"AspireElection.{name}")),
    ];
}
