using System.Runtime.InteropServices;

namespace AspireElection.Stores.Quorum.Storage;

/// <summary>
/// Has the names in a folder written to the disk. Without it a power cut may bring back the file that was replaced, and
/// with it a vote that was given in another way since.
/// </summary>
internal static partial class FolderSync
{
    private const int ReadOnly = 0;
    private const int MacFullSync = 51;

    public static void Flush(string folder)
    {
        // NTFS journals a rename, and the flush in FrameFile.Open, which follows every rename, commits the journal.
        // On Unix the directory itself must be flushed, and .NET cannot open a directory.
        if (OperatingSystem.IsWindows())
            return;
        var handle = Open(folder, ReadOnly);
        if (handle < 0)
            throw new IOException($"Cannot open the folder '{folder}': {Marshal.GetLastPInvokeErrorMessage()}.");
        try
        {
            // On macOS, fsync leaves the data in the drive's cache. F_FULLFSYNC does not, but some file systems reject it.
            if (OperatingSystem.IsMacOS() && Control(handle, MacFullSync) == 0)
                return;
            if (Sync(handle) != 0)
                throw new IOException($"Cannot flush the folder '{folder}': {Marshal.GetLastPInvokeErrorMessage()}.");
        }
        finally
        {
            _ = Close(handle);
        }
    }

    /// <summary>
    /// Makes a folder and those above it that are missing, each of which a power cut may take away with all that is in it
    /// while its name is not on the disk. The last name is written in any case: who made it may have been killed before.
    /// </summary>
    public static void Create(string folder)
    {
        if (Path.GetDirectoryName(folder) is not { } parent)
            return;
        if (!Directory.Exists(parent))
            Create(parent);
        Directory.CreateDirectory(folder);
        Flush(parent);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(int handle);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(int handle, int command);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int handle);
}
