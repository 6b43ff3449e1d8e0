using System.Reflection;
using System.Runtime.Loader;

namespace AspireElection.Tests.Mutants;

/// <summary>
/// A second world in this process in which the library has a mistake: the assembly that was compiled with it, and a
/// fresh copy of each other one that uses the library, these tests among them. All else is shared.
/// </summary>
internal sealed class MistakenWorld : AssemblyLoadContext, IDisposable
{
    private const string Library = "AspireElection.";

    private readonly (string Name, byte[] Assembly) _mistaken;

    public MistakenWorld(Mistake mistake)
        : base(mistake.Name, isCollectible: true) => _mistaken = LibraryCompiler.Compile(mistake);

    /// <summary>The fresh copy of a type of a test assembly.</summary>
    public Type Copy(Type type) =>
        LoadFromAssemblyName(type.Assembly.GetName()).GetType(type.FullName!, throwOnError: true)!;

    public void Dispose() => Unload();

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (assemblyName.Name == _mistaken.Name)
            return LoadFromStream(new MemoryStream(_mistaken.Assembly));
        var shared = GetLoadContext(typeof(MistakenWorld).Assembly)!.LoadFromAssemblyName(assemblyName);
        return shared.GetReferencedAssemblies().Any(a => a.Name!.StartsWith(Library, StringComparison.Ordinal))
            ? LoadFromAssemblyPath(shared.Location)
            : shared;
    }
}
