using System.Reflection;
using AspireElection.Hosting;

namespace AspireElection.Tests.Core;

/// <summary>The assemblies that a reference to Election.csproj brings in.</summary>
internal static class LibraryAssemblies
{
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
}
