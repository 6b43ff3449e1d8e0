using System.ComponentModel;
using System.Runtime.InteropServices;

namespace AspireElection.Tests.Faults.Harness;

/// <summary>Sets the file size limit of a process. Writes beyond the limit fail as on a full disk.</summary>
internal static class FileSizeLimit
{
    private const int FileSize = 1;
    private const ulong Unlimited = ulong.MaxValue;

    /// <param name="process">
    /// The process ID. The soft limit of a running process can be lowered and raised without privileges.
    /// </param>
    /// <param name="bytes">The maximum file size, or null for no limit.</param>
    public static void Set(int process, ulong? bytes)
    {
        var limit = new Limit { Soft = bytes ?? Unlimited, Hard = Unlimited };
        if (SetLimit(process, FileSize, in limit, IntPtr.Zero) != 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    [DllImport("libc", EntryPoint = "prlimit", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetLimit(int process, int resource, in Limit newLimit, IntPtr oldLimit);

    [StructLayout(LayoutKind.Sequential)]
    private struct Limit
    {
        public ulong Soft;
        public ulong Hard;
    }
}
