using System.Globalization;
using AspireElection.Benchmarks.Contenders;

namespace AspireElection.Benchmarks.Processes;

/// <summary>A contender as the benchmark sees it: its orders and its answers.</summary>
internal sealed class ContenderProcess(Elector elector, string node) : MeasuredProcess(
    $"{elector.Kind} {node}",
    [Benchmarks, ContenderCommand.Word, elector.Kind, elector.Store, elector.Seat, elector.Seats.ToString(CultureInfo.InvariantCulture), node],
    ContenderCommand.Connection,
    elector.Connection)
{
    /// <summary>Longer than the slowest contender needs for anything.</summary>
    private static readonly TimeSpan s_patience = Elector.Lease * 4;

    /// <summary>A dozen processes may start at once, on a machine that is busy.</summary>
    private static readonly TimeSpan s_start = TimeSpan.FromMinutes(2);

    public string Node { get; } = node;

    /// <summary>Takes seats that nobody has.</summary>
    public async Task LeadAsync()
    {
        await StandAsync();
        await LeadsAsync();
    }

    /// <summary>Returns when it stands in the line or leads.</summary>
    public Task StandAsync()
    {
        Order("stand");
        return SaysAsync(ContenderCommand.Stands, s_start);
    }

    /// <summary>When it knew that it leads in all its seats, by its own word.</summary>
    public async Task<long> LeadsAsync() => NumberOf(await SaysAsync(Stamps.Leads));

    /// <summary>Orders it to resign; returns when it was about to, by its own word.</summary>
    public async Task<long> ResignAsync()
    {
        Order("resign");
        return NumberOf(await SaysAsync(Stamps.Resigning));
    }

    /// <summary>Its live objects, in MB. The size of a process varies by several MB with what was compiled.</summary>
    public async Task<double> MemoryAsync()
    {
        Order("collect");
        return NumberOf(await SaysAsync(ContenderCommand.Collected)) / 1e6;
    }

    public Task ResignedAsync() => SaysAsync(ContenderCommand.Resigned);

    /// <summary>SIGKILL; returns the instant before it.</summary>
    public long Kill()
    {
        var at = Stamps.Now;
        Process.Kill();
        return at;
    }

    private Task<string> SaysAsync(string word) => SaysAsync(word, s_patience);

    private static long NumberOf(string line) => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
}
