using System.ComponentModel;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace AspireElection.Tests.Conventions;

/// <summary>
/// Verifies that our type names are unambiguous in a file that also imports the namespaces of a store's client.
/// </summary>
public sealed class PublicNameTests
{
    private static readonly string[] s_clients =
    [
        "StackExchange.Redis",
        "Npgsql",
        "dotnet-etcd",
        "KubernetesClient",
        "MySqlConnector",
        "Microsoft.Data.SqlClient",
        "Microsoft.Data.Sqlite",
        "Microsoft.EntityFrameworkCore",
        "Microsoft.EntityFrameworkCore.Relational",
        "Azure.Storage.Blobs",
        "xunit.v3.core",
    ];

    /// <summary>The implicit usings of the console, worker and web SDKs.</summary>
    private static readonly string[] s_implicitUsings =
    [
        "System",
        "System.Collections.Generic",
        "System.IO",
        "System.Linq",
        "System.Net.Http",
        "System.Net.Http.Json",
        "System.Threading",
        "System.Threading.Tasks",
        "Microsoft.AspNetCore.Builder",
        "Microsoft.AspNetCore.Hosting",
        "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Routing",
        "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection",
        "Microsoft.Extensions.Hosting",
        "Microsoft.Extensions.Logging",
    ];

    /// <summary>Released names cannot change. Do not add to this list: rename the new type instead.</summary>
    private static readonly string[] s_releasedCollisions =
    [
        "AspireElection.Member and Etcdserverpb.Member",
        "AspireElection.Role and Authpb.Role",
        "AspireElection.Role and StackExchange.Redis.Role",
    ];

    [Fact]
    public void No_new_public_type_has_the_name_of_a_type_of_a_client_or_of_an_implicit_using()
    {
        var foreign = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(ReadPublicTypes)
            .Where(type => s_clients.Contains(type.Assembly) || s_implicitUsings.Contains(type.Namespace))
            .ToList();
        Assert.Subset(foreign.Select(type => type.Assembly).ToHashSet(), s_clients.ToHashSet());
        Assert.Subset(foreign.Select(type => type.Namespace).ToHashSet(), s_implicitUsings.ToHashSet());

        var collisions = LibraryAssemblies.All.Concat(LibraryAssemblies.Separate)
            .SelectMany(assembly => assembly.GetExportedTypes())
            .Where(IsVisible)
            .Join(
                foreign,
                ours => ours.Name,
                theirs => theirs.Name,
                (ours, theirs) => $"{ours.FullName} and {theirs.Namespace}.{theirs.Name}")
            .Distinct()
            .Order(StringComparer.Ordinal);

        Assert.Equal(string.Join('\n', s_releasedCollisions), string.Join('\n', collisions));
    }

    /// <summary>Razor components are public, but applications do not import their namespace.</summary>
    private static bool IsVisible(Type type) =>
        !type.IsNested && !type.IsAssignableTo(typeof(Microsoft.AspNetCore.Components.IComponent)) &&
        type.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never;

    /// <summary>Reads only the metadata, because loading several hundred assemblies would be slow.</summary>
    private static List<(string Assembly, string Namespace, string Name)> ReadPublicTypes(string path)
    {
        using var file = new PEReader(File.OpenRead(path));
        var metadata = file.GetMetadataReader();
        var assembly = Path.GetFileNameWithoutExtension(path);
        return
        [
            .. metadata.TypeDefinitions.Select(metadata.GetTypeDefinition)
                .Where(type => (type.Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public)
                .Select(type => (assembly, metadata.GetString(type.Namespace), metadata.GetString(type.Name))),
        ];
    }
}
