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

    /// <remarks>
    /// At 6,000 renewals per second, the heap varies by megabytes between runs, which hides the size of an election.
    /// </remarks>
    [Fact]
    public async Task Leading_2000_elections_with_a_short_lease_on_redis_stays_within_the_cpu_budget()
    {
        var (_, microseconds) = await MeasureAsync(2_000, TimeSpan.FromSeconds(1));

        Assert.InRange(microseconds, 1, MaxMicrosecondsPerRenewal);
    }

    [Fact]
    public async Task Leading_10000_elections_on_redis_stays_within_the_memory_and_cpu_budget()
    {
        var (bytes, microseconds) = await MeasureAsync(10_000, TimeSpan.FromSeconds(10));

        Assert.InRange(bytes, 1, MaxBytesPerElection);
        Assert.InRange(microseconds, 1, MaxMicrosecondsPerRenewal);
    }

    private async Task<(int BytesPerElection, int MicrosecondsPerRenewal)> MeasureAsync(
        int elections, TimeSpan leaseDuration)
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
        return (figures[0], figures[1]);
    }
}
