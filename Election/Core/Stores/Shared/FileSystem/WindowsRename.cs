using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace AspireElection.Stores;

/// <summary>
/// Renames files with POSIX semantics, which NTFS supports since Windows 10 version 1607 but .NET does not expose.
/// </summary>
[SupportedOSPlatform("windows")]
internal static partial class WindowsRename
{
    private const uint DeleteAccess = 0x10000;
    private const int FileRenameInfoEx = 22;
    private const int ReplaceIfExists = 1;
    private const int PosixSemantics = 2;

    /// <summary>
    /// Atomically replaces a file that other processes have open with <see cref="FileShare.Delete"/>. They keep reading
    /// the old content.
    /// </summary>
    /// <returns>
    /// False if nothing was renamed, for example because the file system does not support the operation.
    /// </returns>
    public static bool TryReplaceOpenFile(string source, string destination) =>
        TryRename(source, destination, FileRenameInfoEx, ReplaceIfExists | PosixSemantics);

    internal static bool TryRename(string source, string destination, int informationClass, int flags)
    {
        using var file =
            CreateFile(ToExtendedPath(source), DeleteAccess, SharedFile.Unrestricted, 0, FileMode.Open, 0, 0);
        if (file.IsInvalid)
            return false;

        // FILE_RENAME_INFO is { DWORD Flags; HANDLE RootDirectory; DWORD FileNameLength; WCHAR FileName[]; }, and the
        // name is null-terminated.
        var name = MemoryMarshal.AsBytes(ToExtendedPath(destination).AsSpan());
        var lengthOffset = 2 * nint.Size;
        var nameOffset = lengthOffset + sizeof(int);
        var information = new byte[nameOffset + name.Length + sizeof(int)];
        MemoryMarshal.Write(information, flags);
        MemoryMarshal.Write(information.AsSpan(lengthOffset), name.Length);
        name.CopyTo(information.AsSpan(nameOffset));
        return SetFileInformationByHandle(file, informationClass, information, information.Length);
    }

    /// <summary>Adds the extended-length prefix, without which Win32 limits a path to 260 characters.</summary>
    private static string ToExtendedPath(string path) =>
        path.StartsWith(@"\\", StringComparison.Ordinal) ? path : @"\\?\" + path;

    [LibraryImport("kernel32.dll", EntryPoint = "CreateFileW", StringMarshalling = StringMarshalling.Utf16)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial SafeFileHandle CreateFile(
        string path, uint access, FileShare share, nint security, FileMode mode, uint attributes, nint template);

    [LibraryImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetFileInformationByHandle(
        SafeFileHandle file, int informationClass, ReadOnlySpan<byte> information, int size);
}
