namespace AspireElection.Stores.Files;

/// <summary>
/// Folders of other machines. Their clients show each other's files late, some by a minute, so that two nodes could lead.
/// </summary>
internal static class NetworkFolder
{
    /// <summary>As the system calls the type: <c>nfs</c>, <c>nfs4</c>, <c>smb2</c> and so on.</summary>
    private static readonly string[] Types = ["nfs", "smb", "cifs", "afs", "afp", "webdav", "ncp", "coda"];

    /// <summary>Whether a file system of this type belongs to another machine.</summary>
    public static bool Is(string type) => Types.Any(t => type.StartsWith(t, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a full Windows path is a UNC path or is on a mapped network drive.</summary>
    public static bool IsWindowsShare(string path, Func<string, DriveType> driveTypeOf) => path switch
    {
        // A device path such as \\?\C:\data starts like a UNC path, but names a drive.
        ['\\', '\\', '?' or '.', '\\', _, ':', ..] => driveTypeOf(path[4..]) == DriveType.Network,
        ['\\', '\\', ..] => true,
        _ => driveTypeOf(path) == DriveType.Network,
    };

    /// <summary>The type of the file system of a folder, or of what there is above it; empty where the system does not tell.</summary>
    public static string TypeOf(string folder)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                return IsWindowsShare(folder, path => new DriveInfo(path).DriveType) ? "smb" : string.Empty;
            var there = folder;
            while (!Directory.Exists(there) && Path.GetDirectoryName(there) is { } above)
                there = above;
            return new DriveInfo(there).DriveFormat;
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // What cannot be asked cannot be used either, which the first use tells.
            return string.Empty;
        }
    }
}
