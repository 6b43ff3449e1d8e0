using System.Reflection;
using System.Runtime.Loader;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// Loads the mutated assembly and a separate copy of every assembly that references the library, including the tests.
/// All other assemblies are shared with the host.
/// </summary>
/// <remarks>
/// The context is never unloaded, because pool threads keep its thread-static state and native Lua keeps its callbacks.
/// </remarks>
internal sealed class MutantLoadContext : AssemblyLoadContext
{
    private const string LibraryPrefix = "AspireElection.";

    private readonly (string Name, byte[] Assembly) _mutated;

    // DispatchProxy derives an assembly name from the context's name. A mutant's name may be invalid there, and the
    // resulting exception would count as a detection.
    public MutantLoadContext(Mutant mutant)
        : base(nameof(Mutant)) => _mutated = LibraryCompiler.Compile(mutant);

    /// <summary>Returns this context's copy of a type from a test assembly.</summary>
    public Type Copy(Type type) =>
        LoadFromAssemblyName(type.Assembly.GetName()).GetType(type.FullName!, throwOnError: true)!;

    /// <summary>Loads a test class into this context from the output folder of its project.</summary>
    public Type Copy(TestClass tests) =>
        LoadFromAssemblyPath(Command.AssemblyPath(tests.Project)).GetType(tests.FullName, throwOnError: true)!;

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (assemblyName.Name == _mutated.Name)
            return LoadFromStream(new MemoryStream(_mutated.Assembly));
        var shared = GetLoadContext(typeof(MutantLoadContext).Assembly)!.LoadFromAssemblyName(assemblyName);
        return shared.GetReferencedAssemblies().Any(a => a.Name!.StartsWith(LibraryPrefix, StringComparison.Ordinal))
            ? LoadFromAssemblyPath(shared.Location)
            : shared;
    }
}
