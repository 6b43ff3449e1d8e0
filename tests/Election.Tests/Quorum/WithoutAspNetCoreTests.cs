using System.Reflection;
using System.Runtime.Loader;
using AspireElection.Stores.Quorum;

namespace AspireElection.Tests.Quorum;

/// <summary>A worker that references the metapackage has the quorum assembly, but not ASP.NET Core.</summary>
public sealed class WithoutAspNetCoreTests
{
    [Fact]
    public void All_types_of_the_quorum_assembly_load_without_AspNetCore()
    {
        var assembly = typeof(QuorumStore).Assembly;
        var isolated = new WorkerContext().LoadFromAssemblyPath(assembly.Location);

        Assert.Equal(assembly.GetTypes().Length, isolated.GetTypes().Length);
    }

    private sealed class WorkerContext() : AssemblyLoadContext(isCollectible: true)
    {
        protected override Assembly? Load(AssemblyName assemblyName) =>
            assemblyName.Name!.StartsWith("Microsoft.AspNetCore", StringComparison.Ordinal)
                ? throw new FileNotFoundException($"A worker does not have {assemblyName.Name}.")
                : null;
    }
}
