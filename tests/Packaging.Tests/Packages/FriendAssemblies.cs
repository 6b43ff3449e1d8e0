using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;

namespace AspireElection.Tests.Packages;

/// <summary>Reads the names in an assembly's <see cref="InternalsVisibleToAttribute"/>s without loading it.</summary>
internal static class FriendAssemblies
{
    public static List<string> Read(Stream assembly)
    {
        // The reader needs a seekable stream, which an entry of an archive is not.
        using var copy = new MemoryStream();
        assembly.CopyTo(copy);
        copy.Position = 0;
        using var image = new PEReader(copy);
        var metadata = image.GetMetadataReader();
        return
        [
            .. metadata.GetAssemblyDefinition().GetCustomAttributes()
                .Select(metadata.GetCustomAttribute)
                .Where(attribute => TypeNameOf(metadata, attribute) == nameof(InternalsVisibleToAttribute))
                .Select(attribute => FirstArgumentOf(metadata, attribute)),
        ];
    }

    private static string? TypeNameOf(MetadataReader metadata, CustomAttribute attribute)
    {
        if (attribute.Constructor.Kind != HandleKind.MemberReference)
            return null;

        var constructor = metadata.GetMemberReference((MemberReferenceHandle)attribute.Constructor);
        var type = metadata.GetTypeReference((TypeReferenceHandle)constructor.Parent);
        return metadata.GetString(type.Name);
    }

    private static string FirstArgumentOf(MetadataReader metadata, CustomAttribute attribute)
    {
        var value = metadata.GetBlobReader(attribute.Value);
        // The arguments follow a prolog of two bytes.
        value.ReadUInt16();
        return value.ReadSerializedString()!;
    }
}
