using System.Runtime.InteropServices;

namespace AspireElection.Tests;

/// <summary>Sends Linux signals, including SIGSTOP, for which .NET has no name.</summary>
internal static class Signal
{
    public const int Interrupt = 2;
    public const int Kill = 9;
    public const int Terminate = 15;
    public const int Continue = 18;
    public const int Stop = 19;

    /// <summary>
    /// Sends a Linux signal to a process. It is not an error if the process has already exited: either the sender
    /// wanted it to exit, or the test will detect the exit.
    /// </summary>
    public static void Send(int process, int signal) => _ = KillNative(process, signal);

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int KillNative(int process, int signal);
}
