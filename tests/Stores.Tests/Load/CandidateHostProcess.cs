using System.Diagnostics;
using System.Globalization;
using AspireElection.FaultNodes;
using AspireElection.Tests.Faults.Harness;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Load;

/// <summary>A process that hosts many candidates.</summary>
internal sealed class CandidateHostProcess(
    string name, string store, string connection, int elections, int candidates, TimeSpan leaseDuration)
    : ControlledProcess(
        name, CreateStartInfo(name, store, connection, [elections, candidates, (int)leaseDuration.TotalMilliseconds]))
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(20);

    public ProcessSize? Size => ProcessSize.Of(Process.Id);

    public Task WaitUntilCampaigningAsync(TimeSpan timeout) => WaitForLineAsync("standing", timeout);

    /// <summary>Returns how many of the process's candidates currently lead.</summary>
    public Task<int> CountAsync() => QueryNumberAsync("count");

    /// <summary>Returns the lowest number of members that any of the process's candidates knows.</summary>
    public Task<int> MembersAsync() => QueryNumberAsync("members");

    /// <summary>Makes all leaders in the process resign, and waits until they have.</summary>
    public Task ResignAsync(TimeSpan timeout)
    {
        SendCommand("resign");
        return WaitForLineAsync("resigned", timeout);
    }

    /// <summary>Returns all leadership periods of the process so far.</summary>
    public async Task<IReadOnlyList<ReportedLeadership>> ReportAsync()
    {
        SendCommand("report");
        await WaitForLineAsync("reported", ResponseTimeout);
        return [.. TakeSkippedLines().Select(ReportedLeadership.Parse).OfType<ReportedLeadership>()];
    }

    public TimeSpan Kill()
    {
        var at = RunClock.Now;
        Process.Kill();
        return at;
    }

    private static ProcessStartInfo CreateStartInfo(string name, string store, string connection, int[] numbers) => new(
        "dotnet",
        [
            Path.Combine(AppContext.BaseDirectory, "FaultNode.dll"), CrowdCommand.CommandName, store, name,
            .. numbers.Select(n => n.ToString(CultureInfo.InvariantCulture)),
        ])
    {
        Environment =
            { [CrowdCommand.ConnectionVariable] = connection, [Variables.Owner] = $"{Environment.ProcessId}" },
    };

    private async Task<int> QueryNumberAsync(string command)
    {
        SendCommand(command);
        return int.Parse(
            (await WaitForLineAsync(command, ResponseTimeout)).Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
