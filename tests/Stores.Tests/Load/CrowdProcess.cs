using System.Diagnostics;
using System.Globalization;
using AspireElection.FaultNodes;
using AspireElection.Faults.Harness;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Load;

/// <summary>A process that hosts many candidates.</summary>
internal sealed class CrowdProcess(string name, string store, string connection, int elections, int candidates, TimeSpan lease)
    : OrderedProcess(name, InfoOf(name, store, connection, [elections, candidates, (int)lease.TotalMilliseconds]))
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(20);

    public ProcessSize? Size => ProcessSize.Of(Process.Id);

    public Task StandsAsync(TimeSpan limit) => SaysAsync("standing", limit);

    /// <summary>Returns how many of the process's candidates currently lead.</summary>
    public Task<int> CountAsync() => NumberAsync("count");

    /// <summary>Returns the lowest number of members that any of the process's candidates knows.</summary>
    public Task<int> MembersAsync() => NumberAsync("members");

    /// <summary>Makes all leaders in the process resign, and waits until they have.</summary>
    public Task ResignAsync(TimeSpan limit)
    {
        Order("resign");
        return SaysAsync("resigned", limit);
    }

    /// <summary>Returns all leadership periods of the process so far.</summary>
    public async Task<IReadOnlyList<CrowdReign>> ReportAsync()
    {
        Order("report");
        await SaysAsync("reported", Soon);
        return [.. PassedOver().Select(CrowdReign.Parse).OfType<CrowdReign>()];
    }

    public TimeSpan Kill()
    {
        var at = RunClock.Now;
        Process.Kill();
        return at;
    }

    private static ProcessStartInfo InfoOf(string name, string store, string connection, int[] numbers) => new(
        "dotnet",
        [
            Path.Combine(AppContext.BaseDirectory, "FaultNode.dll"), Crowd.Word, store, name,
            .. numbers.Select(n => n.ToString(CultureInfo.InvariantCulture)),
        ])
    {
        Environment = { [Crowd.Connection] = connection, [Variables.Owner] = $"{Environment.ProcessId}" },
    };

    private async Task<int> NumberAsync(string order)
    {
        Order(order);
        return int.Parse((await SaysAsync(order, Soon)).Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
