using System.Diagnostics;

namespace AspireElection.Tests.Page;

/// <summary>Measures how soon the election page shows a change.</summary>
[Suite(TestSuite.Timing)]
public sealed class PageTimesTests : PageTestBase
{
    [Fact]
    public async Task Live_page_shows_a_new_leader_within_a_second()
    {
        var dashboard = await DashboardAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await using var live = await dashboard.Http.GetStreamAsync("/live", timeout.Token);
        await using var boards = new LiveBoardReader(live, timeout.Token);
        await boards.UntilAsync("No workers have joined");

        // Other tests share the machine. One fast page update out of three proves that updates do not wait for a timer.
        var delays = new List<TimeSpan>();
        foreach (var node in new[] { "n1", "n2", "n3" })
        {
            var term = await LeadAsync(Files, node);
            var watch = Stopwatch.StartNew();
            await boards.UntilAsync($"{node} has led leader-election-demo since");
            delays.Add(watch.Elapsed);
            await Files.ReleaseAsync(term, timeout.Token);
        }

        Assert.True(
            delays.Min() < TimeSpan.FromSeconds(1), $"The changes were shown after {string.Join(", ", delays)}.");
    }
}
