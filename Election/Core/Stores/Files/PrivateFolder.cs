using System.Runtime.InteropServices;

namespace AspireElection.Stores.Files;

/// <summary>
/// Secures the file store's default folder. Any user can create it in the temporary folder, and its owner could control
/// the election.
/// </summary>
internal static partial class PrivateFolder
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const int NoFollow = 0x100;
    private const int StatxUid = 0x8;
    private const int StatxSize = 256;
    private const int UidOffset = 20;

    /// <summary>Creates the folder with owner-only permissions, or verifies that the current user owns it.</summary>
    /// <exception cref="StoreUnavailableException">The folder is a link or belongs to another user.</exception>
    public static void Ensure(string folder)
    {
        if (OperatingSystem.IsWindows())
            return;
        var directory = Directory.CreateDirectory(folder, OwnerOnly);
        if (directory.LinkTarget is not null)
            throw CreateException(folder, "is a link");
        if (OperatingSystem.IsLinux() && OwnerOf(folder) is { } owner && owner != Geteuid())
            throw CreateException(folder, "belongs to another user");
        try
        {
            if (directory.UnixFileMode != OwnerOnly)
                directory.UnixFileMode = OwnerOnly;
        }
        catch (UnauthorizedAccessException denied)
        {
            throw CreateException(folder, "belongs to another user", denied);
        }
    }

    /// <summary>Returns the owner's user ID, or null if it cannot be determined.</summary>
    private static uint? OwnerOf(string folder)
    {
        var buffer = new byte[StatxSize];
        try
        {
            return Statx(-100, folder, NoFollow, StatxUid, buffer) == 0
                ? BitConverter.ToUInt32(buffer, UidOffset)
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    private static StoreUnavailableException CreateException(string folder, string problem, Exception? cause = null) =>
        new(
            $"the default folder '{folder}' {problem}{(cause is null ? "" : $" ({cause.Message})")}, " +
            "so another user could control the election. Remove it, or choose another folder.",
            cause);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int folder, string path, int flags, uint mask, [Out] byte[] buffer);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint Geteuid();
}
