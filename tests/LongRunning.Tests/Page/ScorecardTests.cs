using System.Net;
using System.Text.RegularExpressions;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Runs all failover tests of the election page in sequence against real worker processes.</summary>
[Suite(TestSuite.Timing)]
public sealed class ScorecardTests : PageTestBase
{
    [Fact]
    public async Task Running_all_failover_tests_produces_a_scorecard_row_for_each_fault()
    {
        // The faults last 5 seconds and must outlast the lease.
        await Task.WhenAll(
            Enumerable.Range(1, 3)
                .Select(i => StartWorker($"n{i}", leaseDuration: "2500ms").WaitUntilListeningAsync()));
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Members <span class=\"count\">3</span>", "has led");
        using (var none = await dashboard.Http.GetAsync(new Uri("/scorecard.md", UriKind.Relative)))
            Assert.Equal(HttpStatusCode.NotFound, none.StatusCode);
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);
        Assert.Equal(HttpStatusCode.SeeOther, (await visitor.SendAsync("all")).Status);
        // A second request to run all failover tests is rejected, because its faults would interfere with the running
        // tests.
        Assert.Equal(HttpStatusCode.Conflict, (await visitor.SendAsync("all")).Status);

        var card = "";
        await Wait.UntilAsync(
            async () =>
                (card = await dashboard.Http.GetStringAsync("/scorecard.md"))
                    .Contains("| Kill process |", StringComparison.Ordinal) &&
                !card.Contains("still running", StringComparison.Ordinal),
            "the card is complete",
            () => card,
            TimeSpan.FromMinutes(3));
        Assert.Contains("| Fault | Leaderless time (upper bound) |", card, StringComparison.Ordinal);
        foreach (var fault in new[] { "Resign", "Pause renewals, 5 s", "Disconnect from store, 5 s", "Kill process" })
            Assert.True(
                Regex.IsMatch(
                    card,
                    $@"(?m)^\| {fault} \| [\d.]+ m?s \| never \| n\d became leader (again )?\|$"),
                $"{fault}:\n{card}");
    }

    [Fact]
    public async Task A_test_whose_successor_cannot_be_polled_does_not_count_as_free_of_two_leaders()
    {
        await LeaderAsync("--node-id n1 --lease-duration 2500ms", $"ELECTION_ADMIN_TOKEN={WorkersToken}");
        Own(await WorkerInProcess.StartAsync($"--lock-dir \"{Folder}\" --node-id n2 --lease-duration 2500ms"));
        var dashboard = await AdminDashboardAsync();
        await dashboard.PageAsync("Members <span class=\"count\">2</span>", "has led");
        using var visitor = new Visitor(dashboard);
        await visitor.SignInAsync(PageToken);

        await visitor.SendAsync("all");

        var card = "";
        await Wait.UntilAsync(
            async () => (card = await dashboard.Http.GetStringAsync("/scorecard.md")).Contains("n2 became leader"),
            "the first test has ended",
            () => card,
            TimeSpan.FromMinutes(1));
        Assert.DoesNotContain("| never |", card, StringComparison.Ordinal);
    }
}
