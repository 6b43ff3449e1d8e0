using System.Diagnostics;
using System.Globalization;
using AspireElection.FaultNodes;
using AspireElection.Faults;
using AspireElection.Stores.Tests.Servers;

namespace AspireElection.Load;

/// <summary>Measures the memory and CPU time that an idle process uses for each election that it leads.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class ResourceUsageTests(ITestOutputHelper output)
{
    /// <summary>
    /// The memory budget per election, of which about 4,800 bytes are used on .NET 10. One more delegate or iterator
    /// per election adds 64 to 300 bytes.
    /// </summary>
    private const int MaxBytesPerElection = 5_120;

    /// <summary>
    /// The CPU budget per renewal, including all other work of an election. Typical use is 75 to 110 µs. A timer and a
    /// task for each slice of each wait would raise it to between 130 and 230 µs.
    /// </summary>
    private const int MaxMicrosecondsPerRenewal = 130;

    [Fact]
    public Task Leading_2000_elections_on_redis_stays_within_the_memory_and_cpu_budget() =>
        AssertWithinBudgetAsync(2_000, TimeSpan.FromSeconds(1));

    [Fact]
    public Task Leading_10000_elections_on_redis_stays_within_the_memory_and_cpu_budget() =>
        AssertWithinBudgetAsync(10_000, TimeSpan.FromSeconds(10));

    private async Task AssertWithinBudgetAsync(int elections, TimeSpan leaseDuration)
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
        var report = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(120));
        await process.WaitForExitAsync();
        var figures = report.Split(' ').Select(f => int.Parse(f, CultureInfo.InvariantCulture)).ToArray();
        output.WriteLine(
            $"{elections} elections, lease {leaseDuration.TotalSeconds} s: {figures[0]} bytes each, " +
            $"{figures[1]} µs of processor time per renewal, {figures[2]} led");
        Assert.Equal(elections, figures[2]);
        Assert.InRange(figures[0], 1, MaxBytesPerElection);
        Assert.InRange(figures[1], 1, MaxMicrosecondsPerRenewal);
    }
}
