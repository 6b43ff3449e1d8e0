using System.Net;
using AspireElection.History;
using AspireElection.Tests.Simulation;

namespace AspireElection.Tests.Page;

/// <summary>Tests the timeline, the view of a past time and the incident export against a real store.</summary>
[Suite(TestSuite.Smoke)]
public sealed class TimelinePageTests : PageTestBase
{
    [Fact]
    public async Task Timeline_shows_leader_changes_gaps_and_the_last_failover_and_survives_a_page_restart()
    {
        var (_, second) = await RecordHandoverAsync(Files);
        for (var run = 0; run < 2; run++)
        {
            await using var dashboard = await DashboardInProcess.StartAsync(Folder);
            var page = await dashboard.PageAsync(
                "node-1 resigned; node-2 took over after 12 ms",
                "<p>node-1 resigned; node-2 took over after 12 ms.</p>", "<b>drain</b> <span>3.2 ms</span>",
                "class=\"gap-text", ">12 ms</text>", "class=\"box n0\"", "class=\"box n1\"",
                "last handover 12 ms", "Last handover, ");
            Assert.Contains($"?election={Election}&amp;term={second.Token}", page, StringComparison.Ordinal);
            Assert.Contains("no leader for 12 ms", page, StringComparison.Ordinal);
            Assert.Contains("aria-current=\"true\">Auto</a>", page, StringComparison.Ordinal);
            Assert.Contains(
                "aria-current=\"true\">24 h</a>",
                await dashboard.Http.GetStringAsync("/?range=24h"),
                StringComparison.Ordinal);
            Assert.DoesNotContain("style=", page, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Default_timeline_fits_the_history_and_an_explicit_range_keeps_its_full_length()
    {
        await RecordHandoverAsync(Memory);
        var dashboard = await DashboardAsync(Memory);

        var fitted = await dashboard.PageAsync("node-1 resigned; node-2 took over after 12 ms");
        var explicitRange = await dashboard.Http.GetStringAsync("/?range=15m");

        Assert.Contains("<body data-range=\"auto\"", fitted, StringComparison.Ordinal);
        Assert.DoesNotContain("no data", fitted, StringComparison.Ordinal);
        Assert.Contains("aria-current=\"true\">15 min</a>", explicitRange, StringComparison.Ordinal);
        Assert.Contains("<b>no data</b>", explicitRange, StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_leader_and_its_history_entry_appear_in_the_live_timeline_of_every_time_range()
    {
        var dashboard = await DashboardAsync(Memory);
        await dashboard.PageAsync("No workers have joined");
        foreach (var (range, node) in new[] { ("1m", "n1"), ("15m", "n2"), ("24h", "n3"), ("auto", "n4") })
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            await using var live = await dashboard.Http.GetStreamAsync($"/live?range={range}", timeout.Token);
            await using var boards = new LiveBoardReader(live, timeout.Token);
            var term = await LeadAsync(Memory, node);
            await boards.UntilAsync($"<title>{node} led in term {term.Token}");
            // A leader records the leader change in the history after it acquires the lease.
            await WriteAsync(
                Memory,
                term,
                new Transition
                {
                    Term = term.Token,
                    Node = node,
                    At = DateTimeOffset.UtcNow,
                    Reason = "expired",
                    PreviousNode = "gone",
                    LeaderlessMs = 40,
                });
            await boards.UntilAsync($"gone stopped renewing its lease; {node} took over after 40 ms");
            await Memory.ReleaseAsync(term, timeout.Token);
            await boards.UntilAsync("no leader since");
        }

        Assert.Equal(
            HttpStatusCode.BadRequest,
            (await dashboard.Http.GetAsync(new Uri("/live?range=2h", UriKind.Relative))).StatusCode);
    }

    [Fact]
    public async Task Page_shows_the_state_at_the_past_time_given_in_the_at_query_parameter()
    {
        var (first, second) = await RecordHandoverAsync(Memory);
        var dashboard = await DashboardAsync(Memory);
        await dashboard.PageAsync("node-1 resigned; node-2 took over after 12 ms");

        var history = await Transition.ReadAllAsync(Memory, Election, CancellationToken.None);
        var historical = await dashboard.Http.GetStringAsync(Path(history[0].At.AddSeconds(20)));
        Assert.Contains(
            $"node-1 had led {Election} in term {first.Token} since",
            historical,
            StringComparison.Ordinal);
        Assert.Contains("Then there was no leader for 12 ms: node-1 resigned.", historical, StringComparison.Ordinal);
        Assert.Contains("<a href=\"./?range=1m\">Back to live view</a>", historical, StringComparison.Ordinal);
        Assert.Contains("data-historical=\"true\"", historical, StringComparison.Ordinal);
        Assert.Contains("class=\"at\"", historical, StringComparison.Ordinal);
        // Each link in the list of leader changes opens the term that its entry describes.
        var link =
            historical.Split("class=\"when\" href=\"")[1].Split('"')[0].Replace("&amp;", "&", StringComparison.Ordinal);
        Assert.Contains(
            $"node-2 had led {Election} in term {second.Token}",
            await dashboard.Http.GetStringAsync(new Uri(link, UriKind.Relative)),
            StringComparison.Ordinal);
        Assert.Contains(
            "is unknown",
            await dashboard.Http.GetStringAsync(Path(history[0].At.AddDays(-1))),
            StringComparison.Ordinal);

        using var bad = await dashboard.Http.GetAsync(new Uri("/?at=<b>&range=1m", UriKind.Relative));
        Assert.Equal(HttpStatusCode.BadRequest, bad.StatusCode);
        var page = await bad.Content.ReadAsStringAsync();
        Assert.Contains("at is &#x27;&lt;b&gt;&#x27;; allowed: a time such as", page, StringComparison.Ordinal);
        Assert.Contains($"node-2 has led {Election} since", page, StringComparison.Ordinal);

        static Uri Path(DateTimeOffset at) =>
            new($"/?at={at.UtcDateTime:s}Z&election={Election}&range=1m", UriKind.Relative);
    }

    [Fact]
    public async Task Incident_export_returns_three_lines_of_Markdown()
    {
        var dashboard = await DashboardAsync(Memory);
        using (var none = await GetIncidentAsync(""))
            Assert.Equal(HttpStatusCode.NotFound, none.StatusCode);
        var (first, second) = await RecordHandoverAsync(Memory);
        await dashboard.PageAsync("node-1 resigned; node-2 took over after 12 ms");

        using var last = await GetIncidentAsync($"?election={Election}");
        Assert.Equal("text/markdown; charset=utf-8", last.Content.Headers.ContentType!.ToString());
        Assert.True(last.Headers.CacheControl!.NoStore);
        var lines = (await last.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(3, lines.Length);
        Assert.Contains(
            $"node-1 resigned (term {first.Token}); **node-2** became leader in term {second.Token}.",
            lines[0],
            StringComparison.Ordinal);
        Assert.StartsWith("No leader for **12 ms**; reason: resigned", lines[1], StringComparison.Ordinal);
        Assert.Contains($"node-2 has led in term {second.Token} since", lines[2], StringComparison.Ordinal);

        using var named = await GetIncidentAsync($"?election={Election}&term={first.Token}");
        Assert.Contains("**node-1** became leader", await named.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        foreach (var (query, status) in new[]
            {
                ("?term=1", HttpStatusCode.NotFound),
                ("?term=-1", HttpStatusCode.BadRequest),
                ("?term=x", HttpStatusCode.BadRequest),
                ("?election=x", HttpStatusCode.NotFound),
            })
        {
            using var refused = await GetIncidentAsync(query);
            Assert.Equal(status, refused.StatusCode);
            Assert.DoesNotContain('\n', await refused.Content.ReadAsStringAsync());
        }

        Task<HttpResponseMessage> GetIncidentAsync(string query) =>
            dashboard.Http.GetAsync(new Uri($"/incident.md{query}", UriKind.Relative));
    }

    [Fact]
    public async Task Unreadable_history_is_reported_and_the_election_stays_healthy()
    {
        var store = new InterceptedStore(Memory)
        {
            OnReadLog = () => throw new StoreUnavailableException("the log is damaged"),
        };
        await using var node = new Candidate(
            Election, store, new ElectionOptions { NodeId = "node-1", LeaseDuration = TimeSpan.FromMinutes(1) });
        await node.UntilLeadingAsync();
        var dashboard = await DashboardAsync(store);
        await dashboard.PageAsync("Healthy: node-1 has led", "missing or out of date: the log is damaged.");
        using var incident =
            await dashboard.Http.GetAsync(new Uri($"/incident.md?election={Election}", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, incident.StatusCode);

        store.OnReadLog = null;
        await Wait.UntilAsync(
            async () =>
                !(await dashboard.Http.GetStringAsync("/"))
                    .Contains("missing or out of date", StringComparison.Ordinal),
            "the history is read");
    }

    /// <summary>Records that node-1 became leader two minutes ago and handed over to node-2 one minute ago.</summary>
    private static async Task<(Term First, Term Second)> RecordHandoverAsync(IElectionStore store)
    {
        var first = await LeadAsync(store, "node-1");
        var now = DateTimeOffset.UtcNow;
        await WriteAsync(
            store,
            first,
            new Transition { Term = first.Token, Node = "node-1", At = now.AddMinutes(-2), Reason = "unknown" });
        await store.ReleaseAsync(first, CancellationToken.None);
        var second = await LeadAsync(store, "node-2");
        await WriteAsync(store, second, new Transition
        {
            Term = second.Token,
            Node = "node-2",
            At = now.AddMinutes(-1),
            PreviousTerm = first.Token,
            PreviousNode = "node-1",
            Reason = "resigned",
            LeaderlessMs = 12,
            Steps = [new("drain", 3.2), new("release", 2), new("grant", 10), new("first job", 4)],
        });
        return (first, second);
    }

    private static async Task WriteAsync(IElectionStore store, Term term, Transition transition) =>
        await store.AppendAsync(term, Transition.Log, transition.ToJson(), Transition.Kept, CancellationToken.None);
}
