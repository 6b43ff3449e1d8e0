using AspireElection.Tests.Simulation;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Tests the HTML of the election page without a browser.</summary>
[Suite(TestSuite.Smoke)]
public sealed class PageTests : PageTestBase
{
    [Fact]
    public async Task Page_shows_the_leader_term_members_and_jobs()
    {
        var first = await LeaderAsync("--node-id n1 --priority 7");
        await using var second =
            await WorkerInProcess.StartAsync($"--lock-dir \"{Folder}\" --node-id n2 --observer true");
        var dashboard = await DashboardAsync();
        string[] jobs = [">migrations</a>", ">cache-warming</a>", ">stale-members</a>", ">alerts</a>"];
        var page = await dashboard.PageAsync(
            [
                .. jobs,
                "Healthy: n1 has led leader-election-demo since",
                "Members <span class=\"count\">2</span>",
                "data-state=\"skipped\"",
                "data-state=\"waiting\"",
            ]);

        var term = (await first.ElectionAsync()).GetProperty("term").GetInt64();
        Assert.Contains(
            $"<span class=\"value number\"><span class=\"term\" title=\"{term}\" " +
            $"data-term=\"{term}\">{term}</span>",
            page,
            StringComparison.Ordinal);
        Assert.Contains("<span class=\"name\">n1</span>", page, StringComparison.Ordinal);
        Assert.Contains("data-role=\"leader\">leader</span>", page, StringComparison.Ordinal);
        Assert.Contains("data-role=\"other\">observer</span>", page, StringComparison.Ordinal);
        Assert.Contains($"<a href=\"{first.Http.BaseAddress}\"", page, StringComparison.Ordinal);
        Assert.Contains(">file store", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Store_outage_shows_the_last_known_state_until_the_store_recovers()
    {
        var store = new InterceptedStore(Memory);
        var term = await LeadAsync(store, "n1");
        var dashboard = await DashboardAsync(store);
        await dashboard.PageAsync("n1 has led leader-election-demo since");

        store.Failure = new StoreUnavailableException("The store is not reachable; start it.");
        var page = await dashboard.PageAsync(
            "The leader of leader-election-demo is unknown", "The store is not reachable; start it.");
        Assert.Contains("Showing the last known state, from ", page, StringComparison.Ordinal);
        Assert.Contains("<span class=\"name\">n1</span>", page, StringComparison.Ordinal);
        Assert.Contains(
            $"<span class=\"value number\"><span class=\"term\" title=\"{term.Token}\"",
            page,
            StringComparison.Ordinal);
        Assert.Contains("unknown while the store is unavailable", page, StringComparison.Ordinal);

        store.Failure = null;
        await dashboard.PageAsync("Healthy: n1 has led");
    }

    [Fact]
    public async Task An_election_that_only_the_observer_has_joined_has_no_workers()
    {
        await Files.HeartbeatAsync(
            new Member(Election, new CandidateId("page", "before a restart"), Role.Observer, 0, null, 0), default);

        var dashboard = await DashboardAsync();

        await dashboard.PageAsync("No workers have joined leader-election-demo yet.", "no worker has ever joined");
    }
}
