using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.Migrations;

/// <summary>
/// Finds the migrations of a context type without an instance, which only a tenant's key could provide. They are in the
/// type's assembly, or in those of the application's folder that refer to it.
/// </summary>
internal sealed class DeployedMigrations
{
    private readonly SortedSet<string> _ids = new(StringComparer.Ordinal);

    public DeployedMigrations(Type context)
    {
        foreach (var assembly in LoadDependents(context.Assembly).Append(context.Assembly))
            _ids.UnionWith(FindIds(context, assembly));

        // A single-file application has no folder to search, so each of its builds counts as new.
        IEnumerable<string> parts = _ids.Count > 0 ? _ids : [$"{context.Module.ModuleVersionId}", $"{EntryModule}"];
        var identity = string.Join('\n', parts.Prepend(context.ToString()));
        Version = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, 16);
    }

    public string Version { get; }

    private static Guid? EntryModule => Assembly.GetEntryAssembly()?.ManifestModule.ModuleVersionId;

    /// <summary>Whether all the migrations that an instance has were found.</summary>
    public bool Includes(IEnumerable<string> ids) => ids.All(_ids.Contains);

    private static IEnumerable<string> FindIds(Type context, Assembly assembly) => SkippedMigrations.LoadTypes(assembly)
        .Where(type => type.IsSubclassOf(typeof(Migration)))
        .Where(type => type.GetCustomAttributes<DbContextAttribute>().Any(o => o.ContextType.IsAssignableTo(context)))
        .Select(type => type.GetCustomAttribute<MigrationAttribute>()?.Id)
        .OfType<string>();

    private static IEnumerable<Assembly> LoadDependents(Assembly dependency) => Directory
        .EnumerateFiles(AppContext.BaseDirectory, "*.dll")
        .Select(path => TryLoadDependent(path, dependency.GetName().Name!))
        .OfType<Assembly>();

    private static Assembly? TryLoadDependent(string path, string dependency)
    {
        try
        {
            using var image = new PEReader(File.OpenRead(path));
            if (!image.HasMetadata)
                return null;

            var metadata = image.GetMetadataReader();
            var refersToIt = metadata.IsAssembly && metadata.AssemblyReferences.Any(
                reference => metadata.StringComparer.Equals(metadata.GetAssemblyReference(reference).Name, dependency));
            return refersToIt ? Assembly.Load(metadata.GetAssemblyDefinition().GetAssemblyName()) : null;
        }
        catch (Exception exception)
            when (exception is IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            // EF Core cannot load migrations from such a file either.
            return null;
        }
    }
}
