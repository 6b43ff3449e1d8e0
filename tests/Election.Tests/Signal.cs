using System.Runtime.InteropServices;

namespace AspireElection;

/// <summary>Sends Linux signals, for which .NET has no API.</summary>
internal static class Signal
{
    public const int Kill = 9;
    public const int Terminate = 15;
    public const int Continue = 18;
    public const int Stop = 19;

    /// <summary>
    /// Sends a signal. A process that has already exited is not an error: either the sender wanted that, or the test
    /// will detect it.
    /// </summary>
    public static void Send(int process, int signal) => _ = KillNative(process, signal);

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int KillNative(int process, int signal);
}
