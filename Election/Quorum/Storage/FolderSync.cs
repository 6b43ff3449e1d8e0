using System.Runtime.InteropServices;

namespace AspireElection.Stores.Quorum.Storage;

/// <summary>
/// Flushes directory entries to disk. Without this, a power failure could bring back a replaced file and so undo a
/// vote.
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
            // On macOS, fsync leaves data in the drive cache. F_FULLFSYNC does not, but some file systems reject it.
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
    /// Creates a directory and its missing parents durably: a power failure can remove a directory and its contents
    /// until its parent is flushed. The direct parent is flushed even if the directory exists, because the process that
    /// created it may have been killed before flushing.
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
