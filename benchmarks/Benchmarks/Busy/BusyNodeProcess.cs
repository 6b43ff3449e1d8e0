using System.Globalization;
using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Processes;

namespace AspireElection.Benchmarks.Busy;

/// <summary>Controls the process of a node that can run a busy job.</summary>
internal sealed class BusyNodeProcess(BusyCell cell, string electionName, string connection) : MeasuredProcess(
    $"a node of {cell.Subject.Title}",
    [
        Benchmarks,
        BusyNodeCommand.CommandName,
        cell.Subject.Library,
        cell.Subject.Store,
        electionName,
        cell.Body.ToString(),
    ],
    ContenderCommand.ConnectionVariable,
    connection)
{
    /// <summary>Ten processes may start concurrently on a busy machine.</summary>
    private static readonly TimeSpan s_startTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(30);

    public Task WaitUntilReadyAsync() => WaitForLineAsync(BusyNodeCommand.Ready, s_startTimeout);

    public void AllowWork() => SendCommand(BusyNodeCommand.Work);

    public async Task<AttemptCounts> CountAttemptsAsync()
    {
        SendCommand(BusyNodeCommand.Count);
        var line = await WaitForLineAsync(BusyNodeCommand.Count, s_responseTimeout);
        var fields = line.Split(' ');
        return new AttemptCounts(Starts: Parse(fields[1]), Finishes: Parse(fields[2]));
    }

    private static int Parse(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
