namespace AspireElection.AppHost.Servers;

/// <summary>
/// Reserves a fixed port for one of this user's AppHosts. Seconds pass between choosing a port and binding it, and a
/// second AppHost that starts in that time would otherwise choose the same port.
/// </summary>
internal static class PortClaim
{
    /// <summary>
    /// The lock files of the reserved ports. They stay open and therefore locked until this process exits.
    /// </summary>
    private static readonly List<FileStream> s_lockFiles = [];

    /// <summary>Reserves a port, or returns false if another AppHost has reserved it.</summary>
    /// <param name="port">The TCP port to reserve.</param>
    /// <param name="cache">A folder that this user's AppHosts share, such as <see cref="ServerCache.Folder"/>.</param>
    public static bool TryReserve(int port, string cache)
    {
        try
        {
            var folder = Directory.CreateDirectory(Path.Combine(cache, "ports")).FullName;
            s_lockFiles.Add(new FileStream(
                Path.Combine(folder, $"{port}.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
            return true;
        }
        catch (IOException exception) when (IsLocked(exception))
        {
            return false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The cache folder is not writable, as in a read-only home folder, so the port cannot be reserved. The
            // caller still checks that it can bind the port.
            return true;
        }
    }

    /// <summary>
    /// Recognizes a file lock conflict: a sharing or lock violation on Windows, and EWOULDBLOCK on Linux and macOS.
    /// </summary>
    private static bool IsLocked(IOException exception) =>
        OperatingSystem.IsWindows() ? (exception.HResult & 0xFFFF) is 32 or 33 : exception.HResult is 11 or 35;
}
