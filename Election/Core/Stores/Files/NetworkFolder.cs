namespace AspireElection.Stores.Files;

/// <summary>
/// Detects network file systems. Their clients can see each other's files up to a minute late, which could cause two
/// leaders.
/// </summary>
internal static class NetworkFolder
{
    /// <summary>Prefixes of file system type names such as <c>nfs</c>, <c>nfs4</c> and <c>smb2</c>.</summary>
    private static readonly string[] Types = ["nfs", "smb", "cifs", "afs", "afp", "webdav", "ncp", "coda"];

    /// <summary>Returns whether a file system type is a network file system.</summary>
    public static bool IsNetworkType(string type) =>
        Types.Any(t => type.StartsWith(t, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a full Windows path is a UNC path or is on a mapped network drive.</summary>
    public static bool IsWindowsShare(string path, Func<string, DriveType> driveTypeOf) => path switch
    {
        // A device path such as \\?\C:\data starts like a UNC path, but names a drive.
        ['\\', '\\', '?' or '.', '\\', _, ':', ..] => driveTypeOf(path[4..]) == DriveType.Network,
        ['\\', '\\', ..] => true,
        _ => driveTypeOf(path) == DriveType.Network,
    };

    /// <summary>
    /// Returns the file system type of a folder or its nearest existing ancestor, or an empty string if it is unknown.
    /// </summary>
    public static string TypeOf(string folder)
    {
        try
        {
            if (OperatingSystem.IsWindows())
                return IsWindowsShare(folder, path => new DriveInfo(path).DriveType) ? "smb" : string.Empty;
            var existing = folder;
            while (!Directory.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
                existing = parent;
            return new DriveInfo(existing).DriveFormat;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // A folder that cannot be queried is also unusable, which its first use reports.
            return string.Empty;
        }
    }
}
