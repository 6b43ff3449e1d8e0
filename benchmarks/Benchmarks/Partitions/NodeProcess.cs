using System.Diagnostics;
using System.Globalization;
using AspireElection.Benchmarks.Processes;

namespace AspireElection.Benchmarks.Partitions;

/// <summary>Controls a node's process, and copies its starts and stops to a timeline.</summary>
internal sealed class NodeProcess(int id, string[] arguments, string connection, Timeline timeline)
    : MeasuredProcess($"node {id}", arguments, NodeProtocol.ConnectionVariable, connection)
{
    /// <summary>The first response includes the startup, which a busy machine can delay.</summary>
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromMinutes(2);

    public int Id => id;

    /// <summary>Reads the new events. The first call returns when the host has started.</summary>
    public async Task ReadAsync() => Record(await RequestAsync(NodeProtocol.Read));

    public async Task StopAsync()
    {
        Record(await RequestAsync(NodeProtocol.Stop));
        timeline.EndAll(id, Stopwatch.GetTimestamp());
    }

    public Task AwaitRenewalAsync() => RequestAsync(NodeProtocol.AwaitRenewal);

    public void Kill()
    {
        var killedAt = Stopwatch.GetTimestamp();
        Process.Kill();
        timeline.EndAll(id, killedAt);
    }

    /// <summary>Returns the size of the live heap in MB.</summary>
    public async Task<double> MeasureMemoryAsync() => Parse((await RequestAsync(NodeProtocol.Collect))[0]) / 1e6;

    private async Task<string[]> RequestAsync(string command)
    {
        SendCommand(command);
        var line = await WaitForLineAsync(command, s_responseTimeout);
        return line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..];
    }

    private void Record(string[] events)
    {
        foreach (var fields in events.Select(text => text.Split(':')))
        {
            if (fields[0] == NodeProtocol.StartEvent)
                timeline.Start(id, (int)Parse(fields[1]), Parse(fields[2]));
            else
                timeline.End(id, (int)Parse(fields[1]), Parse(fields[2]));
        }
    }

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
