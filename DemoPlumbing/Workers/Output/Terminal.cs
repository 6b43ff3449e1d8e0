using System.Text;

namespace AspireElection.DemoPlumbing;

/// <summary>Standard output, for lines that are UTF-8 and may contain ANSI color sequences.</summary>
internal static class Terminal
{
    /// <summary>On Windows, only Windows Terminal interprets the sequences by default.</summary>
    public static bool UseColors { get; } =
        !Console.IsOutputRedirected && !IsSet("NO_COLOR") && (!OperatingSystem.IsWindows() || IsSet("WT_SESSION"));

    public static Stream Open()
    {
        if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected)
            Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

        return Console.OpenStandardOutput();
    }

    private static bool IsSet(string variable) => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(variable));
}
