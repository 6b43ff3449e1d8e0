using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Benchmarks.Processes;

/// <summary>A .NET program, and what it takes of the machine.</summary>
/// <param name="name">For people.</param>
/// <param name="arguments">Of <c>dotnet</c>, in this program's folder.</param>
/// <param name="variable">Takes the connection string: it holds a password, which arguments must not.</param>
/// <param name="connection">The connection string.</param>
internal partial class MeasuredProcess(string name, string[] arguments, string variable, string connection)
    : OrderedProcess(name, new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = AppContext.BaseDirectory, Environment = { [variable] = connection } })
{
    /// <summary>This program.</summary>
    public const string Benchmarks = "Benchmarks.dll";

    /// <summary>Over that time: its processor time in percent of a core, and how often in a second one of its threads was woken.</summary>
    public async Task<(double Percent, double WakeUps)> CostAsync(TimeSpan time, CancellationToken stop)
    {
        var (at, used, sleeps) = (Stopwatch.GetTimestamp(), ProcessorSeconds(), SleepsOfThreads());
        await Task.Delay(time, stop);
        var seconds = Stopwatch.GetElapsedTime(at).TotalSeconds;
        return (100 * (ProcessorSeconds() - used) / seconds, SleepsOfThreads().Sum(t => t.Value - sleeps.GetValueOrDefault(t.Key)) / seconds);
    }

    /// <summary>What .NET tells of another process moves in steps of 10 ms: half a minute of an idle one.</summary>
    private double ProcessorSeconds()
    {
        Span<long> time = stackalloc long[2];
        if (ProcessorClockOf(Process.Id, out var clock) != 0 || ReadClock(clock, time) != 0)
            throw new InvalidOperationException("its process has ended");
        return time[0] + time[1] / 1e9;
    }

    private Dictionary<string, long> SleepsOfThreads()
    {
        var sleeps = new Dictionary<string, long>();
        foreach (var thread in Directory.GetDirectories($"/proc/{Process.Id}/task"))
        {
            try
            {
                sleeps[thread] = Status(thread, "voluntary_ctxt_switches:");
            }
            catch (IOException)
            {
                // The thread has just ended.
            }
        }

        return sleeps;
    }

    private static long Status(string folder, string field) => long.Parse(
        File.ReadLines($"{folder}/status").First(l => l.StartsWith(field, StringComparison.Ordinal))[field.Length..], CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int ProcessorClockOf(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, Span<long> time);
}
