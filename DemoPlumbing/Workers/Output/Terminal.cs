using System.Runtime.InteropServices;
using System.Text;

namespace AspireElection.Workers.Output;

/// <summary>Prepares standard output for event lines, which are UTF-8 and may contain ANSI color sequences.</summary>
internal static class Terminal
{
    private const int StandardOutput = -11;
    private const uint VirtualTerminalProcessing = 4;

    private static readonly Lazy<bool> s_supportsColor =
        new(() => !Console.IsOutputRedirected && (!OperatingSystem.IsWindows() || TryEnableAnsiSequences()));

    /// <summary>Whether standard output is a terminal that interprets ANSI color sequences.</summary>
    public static bool SupportsColor => s_supportsColor.Value;

    /// <summary>Switches a Windows console from its legacy code page to UTF-8 until the process exits.</summary>
    public static void UseUtf8()
    {
        if (!OperatingSystem.IsWindows() || Console.IsOutputRedirected)
            return;
        var original = Console.OutputEncoding;
        SetEncoding(new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
        // The code page belongs to the console, which the parent shell continues to use.
        AppDomain.CurrentDomain.ProcessExit += (_, _) => SetEncoding(original);
    }

    private static void SetEncoding(Encoding encoding)
    {
        try
        {
            Console.OutputEncoding = encoding;
        }
        catch (IOException)
        {
            // The console was closed, which must not stop the worker.
        }
    }

    private static bool TryEnableAnsiSequences()
    {
        var console = GetStdHandle(StandardOutput);
        return GetConsoleMode(console, out var mode) != 0 &&
            SetConsoleMode(console, mode | VirtualTerminalProcessing) != 0;
    }

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint GetStdHandle(int stream);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetConsoleMode(nint console, out uint mode);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int SetConsoleMode(nint console, uint mode);
}
