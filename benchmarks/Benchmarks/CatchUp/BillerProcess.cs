using System.Globalization;
using AspireElection.Benchmarks.Contenders;
using AspireElection.Benchmarks.Processes;

namespace AspireElection.Benchmarks.CatchUp;

/// <summary>Controls the process of a node that bills tenants.</summary>
internal sealed class BillerProcess(string library, BillingPlan plan, string connection) : MeasuredProcess(
    $"a billing node of {library}",
    [
        Benchmarks,
        BillerCommand.CommandName,
        library,
        plan.TenantCount.ToString(CultureInfo.InvariantCulture),
        plan.FirstNight.ToString("O"),
    ],
    ContenderCommand.ConnectionVariable,
    connection)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    public Task WaitUntilReadyAsync() => WaitForLineAsync(BillerCommand.Done, s_timeout);

    /// <summary>Returns the milliseconds that the node has measured.</summary>
    public async Task<double> ExecuteAsync(string command)
    {
        SendCommand(command);
        var response = await WaitForLineAsync(BillerCommand.Done, s_timeout);
        return double.Parse(response.Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
