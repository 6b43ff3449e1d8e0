namespace AspireElection.Tests.Faults.Soaks;

/// <summary>The one-minute soak test of the timing suite.</summary>
[Collection(ExclusiveMachine.Name), Suite(TestSuite.Timing)]
public sealed class SoakTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_minute_of_random_faults_causes_no_safety_violation_and_misses_no_recovery_time_limit()
    {
        var soak = new Soak(Soak.AvailableStores, Duration, Environment.TickCount, output.WriteLine);
        await soak.RunAsync();
        var report = SoakReport.Create(soak);
        output.WriteLine(report);
        await SoakCommand.WriteAsync(Path.Combine(SourceFolder.Root, "artifacts", "soak.md"), report);
        Assert.True(
            soak.Violations is [] && soak.Overdue is [], string.Join('\n', soak.Violations.Concat(soak.Overdue)));
        Assert.True(soak.LeaderChanges >= 6, $"The leader changed only {soak.LeaderChanges} times.");
    }
}
