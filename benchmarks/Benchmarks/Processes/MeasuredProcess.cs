using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using AspireElection.Tests.Servers;

namespace AspireElection.Benchmarks.Processes;

/// <summary>A .NET process whose resource usage is measured.</summary>
/// <param name="name">The display name of the process.</param>
/// <param name="arguments">The arguments for <c>dotnet</c>, which runs in the benchmark's folder.</param>
/// <param name="variable">
/// The environment variable for the connection string, whose password must not appear in the arguments.
/// </param>
/// <param name="connection">The connection string to pass to the process.</param>
internal partial class MeasuredProcess(string name, string[] arguments, string variable, string connection)
    : ControlledProcess(
        name,
        new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = AppContext.BaseDirectory,
            Environment = { [variable] = connection },
        })
{
    /// <summary>The file name of the benchmark assembly.</summary>
    public const string Benchmarks = "Benchmarks.dll";

    /// <summary>
    /// Measures CPU usage, in percent of one core, and thread wake-ups per second over the given time.
    /// </summary>
    public async Task<(double Percent, double WakeUps)> MeasureCostAsync(TimeSpan time, CancellationToken stop)
    {
        var (startedAt, used, contextSwitches) = (Stopwatch.GetTimestamp(), ReadCpuSeconds(), ReadContextSwitches());
        await Task.Delay(time, stop);
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;
        return (
            100 * (ReadCpuSeconds() - used) / seconds,
            ReadContextSwitches().Sum(t => t.Value - contextSwitches.GetValueOrDefault(t.Key)) / seconds);
    }

    /// <summary>
    /// Reads the process's CPU clock. .NET reports another process's CPU time in steps of 10 ms, which is what an idle
    /// process uses in half a minute.
    /// </summary>
    public double ReadCpuSeconds()
    {
        Span<long> time = stackalloc long[2];
        if (GetCpuClock(Process.Id, out var clock) != 0 || ReadClock(clock, time) != 0)
            throw new InvalidOperationException("the measured process has exited");
        return time[0] + time[1] / 1e9;
    }

    /// <summary>
    /// Returns the resident memory in MB that no file backs. The runtime maps its compiled code twice, so Linux counts
    /// that as shared memory, although no other process uses it.
    /// </summary>
    public double ReadPrivateMemory()
    {
        var folder = $"/proc/{Process.Id}";
        return (ReadStatusField(folder, "RssAnon:") + ReadStatusField(folder, "RssShmem:")) * 1024 / 1e6;
    }

    private Dictionary<string, long> ReadContextSwitches()
    {
        var contextSwitches = new Dictionary<string, long>();
        foreach (var thread in Directory.GetDirectories($"/proc/{Process.Id}/task"))
        {
            try
            {
                contextSwitches[thread] = ReadStatusField(thread, "voluntary_ctxt_switches:");
            }
            catch (IOException)
            {
                // The thread has just exited.
            }
        }

        return contextSwitches;
    }

    private static long ReadStatusField(string folder, string field) => long.Parse(
        File.ReadLines($"{folder}/status").First(l => l.StartsWith(field, StringComparison.Ordinal))[field.Length..]
            .Replace("kB", "", StringComparison.Ordinal),
        CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetCpuClock(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, Span<long> time);
}
