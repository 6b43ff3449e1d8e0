using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using AspireElection.FaultNodes;
using AspireElection.Tests.Servers;

namespace AspireElection.Tests.Load;

/// <summary>Measures the memory and CPU time that an idle process uses for each election that it leads.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class ResourceUsageTests(ITestOutputHelper output)
{
    /// <summary>
    /// The memory budget per election, of which about 5,450 bytes are used on .NET 11. One more delegate or iterator
    /// per election adds 64 to 300 bytes.
    /// </summary>
    private const int MaxBytesPerElection = 5_500;

    /// <summary>
    /// The CPU budget of a renewal, including all other work of an election, as a multiple of the server's CPU time for
    /// it. The ratio is 1.0 to 1.4, while both times vary by up to a factor of two with the machine's speed and load. A
    /// timer and a task for each slice of each wait raise it to 1.9 or more. A costlier script lowers it instead.
    /// </summary>
    private const double MaxCpuRatio = 1.75;

    /// <remarks>
    /// Memory is not checked. A forced collection takes about as long as this renew period, so a heap sample includes
    /// the renewals that it delayed.
    /// </remarks>
    [Fact]
    public async Task Leading_2000_elections_with_a_short_lease_on_redis_stays_within_the_cpu_budget()
    {
        var report = await MeasureAsync(2_000, TimeSpan.FromSeconds(1));

        Assert.InRange(report.CpuRatio, 0, MaxCpuRatio);
    }

    [Fact]
    public async Task Leading_10000_elections_on_redis_stays_within_the_memory_and_cpu_budget()
    {
        var report = await MeasureAsync(10_000, TimeSpan.FromSeconds(10));

        Assert.InRange(report.BytesPerElection, 1, MaxBytesPerElection);
        Assert.InRange(report.CpuRatio, 0, MaxCpuRatio);
    }

    private async Task<LeadersReport> MeasureAsync(int elections, TimeSpan leaseDuration)
    {
        await using var server = new RedisServer();
        await server.StartAsync();
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "FaultNode.dll"), LeadersCommand.CommandName,
            elections.ToString(CultureInfo.InvariantCulture),
            leaseDuration.TotalMilliseconds.ToString(CultureInfo.InvariantCulture),
        ];
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardOutput = true,
            Environment =
            {
                [CrowdCommand.ConnectionVariable] = server.ConnectionString,
                [Variables.Owner] = $"{Environment.ProcessId}",
            },
        })!;
        var json = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(3));
        await process.WaitForExitAsync();
        output.WriteLine(json);
        var report = JsonSerializer.Deserialize<LeadersReport>(json)!;
        Assert.Equal(elections, report.Led);
        Assert.InRange(report.RenewedPercent, 90, 110);
        return report;
    }
}
