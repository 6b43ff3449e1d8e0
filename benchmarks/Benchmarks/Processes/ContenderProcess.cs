using System.Globalization;
using AspireElection.Benchmarks.Contenders;

namespace AspireElection.Benchmarks.Processes;

/// <summary>Controls a contender's process by sending commands and reading its events.</summary>
internal sealed class ContenderProcess(Elector elector, string node) : MeasuredProcess(
    $"{elector.Kind} {node}",
    [
        Benchmarks,
        ContenderCommand.CommandName,
        elector.Kind,
        elector.Store,
        elector.ElectionPrefix,
        elector.ElectionCount.ToString(CultureInfo.InvariantCulture),
        node,
    ],
    ContenderCommand.ConnectionVariable,
    elector.Connection)
{
    /// <summary>
    /// The timeout for an event from the contender's process. It is longer than any operation of the slowest contender.
    /// </summary>
    private static readonly TimeSpan s_eventTimeout = Elector.LeaseDuration * 4;

    /// <summary>The startup timeout. A dozen processes may start concurrently on a busy machine.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);

    public string Node { get; } = node;

    /// <summary>Acquires the leadership of elections that have no leader.</summary>
    public async Task BecomeLeaderAsync()
    {
        await CampaignAsync();
        await WaitUntilLeadingAsync();
    }

    /// <summary>Starts campaigning, and returns once the contender leads or waits in the queue.</summary>
    public Task CampaignAsync()
    {
        SendCommand("stand");
        return WaitForLineAsync(ContenderCommand.Campaigning, s_startTimeout);
    }

    /// <summary>Returns the contender's timestamp of the moment at which it led all its elections.</summary>
    public async Task<long> WaitUntilLeadingAsync() => ParseValue(await WaitForEventAsync(ContenderEvents.Leads));

    /// <summary>Makes the contender resign, and returns the timestamp that it took just before resigning.</summary>
    public async Task<long> ResignAsync()
    {
        SendCommand("resign");
        return ParseValue(await WaitForEventAsync(ContenderEvents.Resigning));
    }

    /// <summary>
    /// Returns the size of the live managed objects in MB. The process size is unsuitable, because it varies by several
    /// MB with JIT compilation.
    /// </summary>
    public async Task<double> MeasureMemoryAsync()
    {
        SendCommand("collect");
        return ParseValue(await WaitForEventAsync(ContenderCommand.Collected)) / 1e6;
    }

    public Task WaitUntilResignedAsync() => WaitForEventAsync(ContenderCommand.Resigned);

    /// <summary>Sends SIGKILL, and returns the timestamp taken just before.</summary>
    public long Kill()
    {
        var timestamp = ContenderEvents.Now;
        Process.Kill();
        return timestamp;
    }

    private Task<string> WaitForEventAsync(string eventName) => WaitForLineAsync(eventName, s_eventTimeout);

    private static long ParseValue(string line) => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
}
