namespace AspireElection.Stores.Quorum.Storage;

/// <summary>The system's temporary directory, which many systems clear at boot or after some days.</summary>
internal static class TemporaryDirectory
{
    /// <summary>Returns whether a folder is the temporary directory or is inside it.</summary>
    public static bool Contains(string folder) => WithSeparator(folder).StartsWith(
        WithSeparator(Path.GetTempPath()),
        OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase);

    private static string WithSeparator(string folder) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)) + Path.DirectorySeparatorChar;
}
