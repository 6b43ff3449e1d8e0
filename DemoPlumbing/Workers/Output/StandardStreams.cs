namespace AspireElection.Workers.Output;

/// <summary>
/// Handles standard output and error that the parent process has closed (<c>&gt;&amp;-</c>). The runtime reuses those
/// file descriptors before <c>Main</c> runs, so a write would either throw or go to one of the runtime's own files.
/// </summary>
internal static class StandardStreams
{
    private const int Output = 1;
    private const int Error = 2;

    /// <summary>The line in <c>/proc/self/fdinfo</c> that lists a descriptor's flags in octal.</summary>
    private const string Flags = "flags:";
    private const int CloseOnExec = 0x80000;

    /// <summary>Discards console output to any standard stream that was closed.</summary>
    public static void DiscardIfClosed()
    {
        if (IsClosed(Output))
            Console.SetOut(TextWriter.Null);
        if (IsClosed(Error))
            Console.SetError(TextWriter.Null);
    }

    public static Stream OpenOutput() => IsClosed(Output) ? Stream.Null : Console.OpenStandardOutput();

    /// <summary>
    /// Returns whether the parent process closed a standard stream. An inherited file descriptor cannot have the
    /// close-on-exec flag, so a descriptor that has it was opened by this process.
    /// </summary>
    private static bool IsClosed(int descriptor)
    {
        try
        {
            return OperatingSystem.IsLinux() && File.ReadLines($"/proc/self/fdinfo/{descriptor}")
                .Where(line => line.StartsWith(Flags, StringComparison.Ordinal))
                .Any(line => (Convert.ToInt32(line[Flags.Length..].Trim(), 8) & CloseOnExec) != 0);
        }
        catch (IOException)
        {
            return true;
        }
        catch (Exception exception)
            when (exception is UnauthorizedAccessException or FormatException or OverflowException)
        {
            return false;
        }
    }
}
