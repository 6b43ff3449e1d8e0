using System.Globalization;

namespace AspireElection.Dashboard.Tests;

/// <summary>The real Aspire dashboard shows the election: who leads, what the workers say, its traces and its metrics.</summary>
[Collection("aspire"), FullTier]
public sealed class AspireDashboardTests(AspireRun run)
{
    [Fact]
    public async Task The_list_of_resources_has_three_workers_and_the_role_of_each()
    {
        await run.ElectionAsync();
        var page = await run.OpenAsync("/");

        foreach (var name in new[] { "worker-1", "worker-2", "worker-3" })
        {
            // The leader is asked for with each look: on a busy machine another may lead by now.
            await Wait.UntilAsync<string>($"the role of {name}", AspireRun.Limit, async () =>
            {
                var shown = await RowOf(page, name).InnerTextAsync();
                var leader = (await run.ElectionAsync()).Leader!;
                var expected = name == leader.NodeId ? $"leader, term {leader.Term}" : "follower";
                return (shown.Contains(expected, StringComparison.Ordinal) ? shown : null, $"'{shown}' is shown while {leader.NodeId} leads");
            });
        }

        // With details beside it the list has no column of paths. They are no part of the picture: they have some, too.
        await page.GotoAsync(run.AddressOf("/?resource=dashboard"));
        await AspireRun.Expect(page.GetByText("leader, term").First).ToBeVisibleAsync();
        await AspireRun.TakePictureAsync(page, "aspire-resources", width: 674, height: 460);
    }

    [Fact]
    public async Task A_leader_that_is_told_in_its_details_to_pause_is_followed_by_another()
    {
        var leader = (await run.ElectionAsync()).Leader!;
        var page = await run.OpenAsync($"/?resource={leader.NodeId}");

        // The list has a menu "View options", too, before that of the details.
        await page.GetByTitle("View options").Nth(1).ClickAsync();
        await page.GetByRole(AriaRole.Menuitem, new() { Name = "Pause renewals" }).ClickAsync();
        var next = await run.ElectionAsync(afterTerm: leader.Term);
        Assert.NotEqual(leader.NodeId, next.Leader!.NodeId);
    }

    [Fact]
    public async Task The_console_of_the_leader_says_that_it_leads()
    {
        var leader = (await run.ElectionAsync()).Leader!;
        var page = await run.OpenAsync($"/consolelogs/resource/{leader.NodeId}");

        await AspireRun.Expect(page.GetByText($"[{leader.NodeId}] BECAME LEADER term={leader.Term}").First).ToBeVisibleAsync();
    }

    [Fact]
    public async Task A_resign_in_the_leaders_row_is_one_trace_of_both_leaders_and_requests_have_names()
    {
        var leader = (await run.ElectionAsync()).Leader!;
        var page = await run.OpenAsync($"/?resource={leader.NodeId}");
        await RowOf(page, leader.NodeId).GetByTitle("Actions").ClickAsync();
        await page.GetByRole(AriaRole.Menuitem, new() { Name = "Resign" }).ClickAsync();
        var next = await run.ElectionAsync(afterTerm: leader.Term);

        Assert.NotEqual(leader.NodeId, next.Leader!.NodeId);
        await page.GotoAsync(run.AddressOf("/traces"));
        await page.GetByRole(AriaRole.Searchbox).First.FillAsync("hand-over");
        var trace = page.GetByRole(AriaRole.Row).Filter(new() { HasText = $"{leader.NodeId} (" }).Filter(new() { HasText = $"{next.Leader!.NodeId} (" }).First;
        await AspireRun.Expect(trace).ToContainTextAsync("hand-over");
        await trace.GetByText("worker: hand-over").ClickAsync();
        await AspireRun.Expect(page.GetByText("campaign").First).ToBeVisibleAsync();
        await page.SetViewportSizeAsync(900, 340);
        await AspireRun.TakePictureAsync(page, "aspire-traces", width: 900, height: 340);

        await page.GotoAsync(run.AddressOf("/traces"));
        await page.GetByRole(AriaRole.Searchbox).First.FillAsync("HttpRequestIn");
        await AspireRun.Expect(page.GetByText("No traces found")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task The_term_is_among_the_metrics_of_the_leader()
    {
        var page = await run.OpenAsync("/");

        // Opened anew with each look: Aspire ignores an instrument that it has not heard of yet, and its table may go on loading for ever.
        await Wait.UntilAsync<string>("the term among the metrics", 2 * AspireRun.Limit, async () =>
        {
            var leader = (await run.ElectionAsync()).Leader!;
            var term = leader.Term.ToString(CultureInfo.InvariantCulture);
            await page.GotoAsync(run.AddressOf($"/metrics/resource/{leader.NodeId}?meter=AspireElection&instrument=election.term&view=Table"));
            try
            {
                await page.GetByRole(AriaRole.Heading, new() { Name = "election.term" }).WaitForAsync(new() { Timeout = 10_000 });
                await page.GetByText(term).First.WaitForAsync(new() { Timeout = 15_000 });
                return (term, "");
            }
            catch (TimeoutException missing)
            {
                return (null, missing.Message);
            }
        });
    }

    private static ILocator RowOf(IPage page, string resource) => page.GetByRole(AriaRole.Row).Filter(new() { HasText = resource });
}
