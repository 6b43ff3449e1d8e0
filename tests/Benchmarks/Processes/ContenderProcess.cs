using System.Globalization;
using AspireElection.Benchmarks.Contenders;

namespace AspireElection.Benchmarks.Processes;

/// <summary>Controls a contender's process by sending commands and reading its events.</summary>
internal sealed class ContenderProcess(Elector elector, string node) : MeasuredProcess(
    $"{elector.Kind} {node}",
    [Benchmarks, ContenderCommand.Word, elector.Kind, elector.Store, elector.Seat, elector.Seats.ToString(CultureInfo.InvariantCulture), node],
    ContenderCommand.Connection,
    elector.Connection)
{
    /// <summary>The timeout for an event. It is longer than any step of the slowest contender.</summary>
    private static readonly TimeSpan s_patience = Elector.Lease * 4;

    /// <summary>The startup timeout. A dozen processes may start concurrently on a busy machine.</summary>
    private static readonly TimeSpan s_start = TimeSpan.FromMinutes(2);

    public string Node { get; } = node;

    /// <summary>Acquires the leadership of elections that have no leader.</summary>
    public async Task LeadAsync()
    {
        await StandAsync();
        await LeadsAsync();
    }

    /// <summary>Starts campaigning, and returns once the contender leads or waits in the queue.</summary>
    public Task StandAsync()
    {
        Order("stand");
        return SaysAsync(ContenderCommand.Stands, s_start);
    }

    /// <summary>Returns the contender's timestamp of the moment at which it led all its elections.</summary>
    public async Task<long> LeadsAsync() => NumberOf(await SaysAsync(Stamps.Leads));

    /// <summary>Makes the contender resign, and returns the timestamp that it took just before resigning.</summary>
    public async Task<long> ResignAsync()
    {
        Order("resign");
        return NumberOf(await SaysAsync(Stamps.Resigning));
    }

    /// <summary>
    /// Returns the size of the live managed objects in MB. The process size is unsuitable, because it varies by several
    /// MB with JIT compilation.
    /// </summary>
    public async Task<double> MemoryAsync()
    {
        Order("collect");
        return NumberOf(await SaysAsync(ContenderCommand.Collected)) / 1e6;
    }

    public Task ResignedAsync() => SaysAsync(ContenderCommand.Resigned);

    /// <summary>Sends SIGKILL, and returns the timestamp taken just before.</summary>
    public long Kill()
    {
        var at = Stamps.Now;
        Process.Kill();
        return at;
    }

    private Task<string> SaysAsync(string word) => SaysAsync(word, s_patience);

    private static long NumberOf(string line) => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
}
