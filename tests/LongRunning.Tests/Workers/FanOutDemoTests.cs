namespace AspireElection.Tests.Workers;

/// <summary>Runs the fan-out demo as a user would, on an otherwise idle machine.</summary>
[Suite(TestSuite.Timing)]
public sealed class FanOutDemoTests
{
    [Fact]
    public async Task The_fan_out_demo_shows_heartbeats_acknowledgements_a_handover_and_a_failover()
    {
        await using var demo = new WorkerProcess("demo fanout");
        Assert.Equal(0, await demo.WaitForExitAsync());
        var lines = demo.Output;
        Assert.Empty(demo.Errors);
        Assert.All(lines, l => Assert.Matches(@"^(▶|n[1-5] │) ", l));
        Assert.Equal(3, lines.Count(l => l.Contains("🎉 became leader, term=", StringComparison.Ordinal)));
        Assert.Contains(lines, l => l.EndsWith("acknowledged by 4 of 4", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.EndsWith("acknowledged by 3 of 3", StringComparison.Ordinal));
        Assert.True(lines.IndexOfLine("stops.") < lines.IndexOfLine("lost leadership: Stopped"));
        Assert.True(lines.IndexOfLine("becomes unresponsive") < lines.IndexOfLine("are ready for a new election"));
        Assert.Contains(lines, l => l.Contains("lost leadership: Expired", StringComparison.Ordinal));
        Assert.Matches(@"lost [1-9][0-9]* announcements", lines[lines.IndexOfLine("A listener that never read")]);
    }
}
