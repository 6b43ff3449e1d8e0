using System.Diagnostics;
using System.Globalization;

namespace AspireElection.Benchmarks.Report;

/// <summary>
/// Reports the progress of a benchmark run: as one line that is overwritten in a terminal, or as at most one line every
/// ten seconds if the output is redirected.
/// </summary>
internal static class Progress
{
    private static readonly TimeSpan s_terminalInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_redirectedInterval = TimeSpan.FromSeconds(10);
    private static readonly Lock s_gate = new();
    private static long s_shownAt;
    private static long s_partStartedAt = Stopwatch.GetTimestamp();
    private static TimeSpan s_partEstimate;
    private static TimeSpan s_laterPartsEstimate;
    private static string s_part = string.Empty;

    /// <summary>Reports the start of a benchmark part.</summary>
    /// <param name="part">The benchmark part's name.</param>
    /// <param name="estimate">The benchmark part's estimated duration.</param>
    /// <param name="laterPartsEstimate">The estimated duration of all later benchmark parts.</param>
    public static void StartPart(string part, TimeSpan estimate, TimeSpan laterPartsEstimate)
    {
        lock (s_gate)
        {
            (s_part, s_partEstimate, s_laterPartsEstimate, s_partStartedAt, s_shownAt) =
                (part, estimate, laterPartsEstimate, Stopwatch.GetTimestamp(), 0);
            Write(string.Empty);
        }
    }

    public static void Show(string text)
    {
        lock (s_gate)
            Write(text);
    }

    /// <summary>Writes a line that later progress updates do not overwrite.</summary>
    public static void WriteLine(string line)
    {
        lock (s_gate)
        {
            ClearLine();
            Console.Error.WriteLine(line);
        }
    }

    private static void ClearLine()
    {
        if (!Console.IsErrorRedirected)
            Console.Error.Write($"\r{new string(' ', 78)}\r");
    }

    private static void Write(string text)
    {
        if (s_shownAt != 0 &&
            Stopwatch.GetElapsedTime(s_shownAt) < (Console.IsErrorRedirected
                ? s_redirectedInterval
                : s_terminalInterval))
            return;
        s_shownAt = Stopwatch.GetTimestamp();
        var rest = s_partEstimate - Stopwatch.GetElapsedTime(s_partStartedAt);
        var left = s_laterPartsEstimate + (rest > TimeSpan.Zero ? rest : TimeSpan.Zero);
        var line = string.Create(
            CultureInfo.InvariantCulture,
            $"{s_part}: {text}{(text.Length > 0 ? ", " : string.Empty)}about {Text(left)} left");
        if (Console.IsErrorRedirected)
            Console.Error.WriteLine(line);
        else
            Console.Error.Write($"\r{line.PadRight(78)[..78]}");
    }

    private static string Text(TimeSpan time) =>
        time < TimeSpan.FromMinutes(2)
            ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0} s")
            : string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0} min");
}
