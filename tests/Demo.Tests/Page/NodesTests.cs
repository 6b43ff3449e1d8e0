using System.Text.RegularExpressions;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Tests.Page;

/// <summary>Tests the details that the page queries from the nodes, and its links to the Aspire dashboard.</summary>
[Suite(TestSuite.Smoke)]
public sealed class NodesTests : PageTestBase
{
    [Fact]
    public async Task Member_rows_show_the_version_and_store_latency_or_why_these_values_are_unavailable()
    {
        // The page is complete only after a heartbeat, which the worker sends once per lease duration.
        var worker = await LeaderAsync("--node-id n1 --lease-duration 3s --node-timeout 10m");
        using var redirecting =
            new StubHttpServer(_ => StubHttpServer.Http($"302 Found\r\nLocation: {worker.Http.BaseAddress}election"));
        using var oversized = new StubHttpServer(_ => StubHttpServer.Http("200 OK", $"[{new string(' ', 299_998)}]"));
        await JoinAsync("liar", redirecting.Address);
        await JoinAsync("flood", oversized.Address);
        await JoinAsync("far", redirecting.NonLoopbackAddress);
        await JoinAsync("mute");
        // A previous incarnation of n1, whose port now belongs to the running worker.
        await JoinAsync("n1", $"{worker.Http.BaseAddress}");

        var dashboard = await DashboardAsync();
        var version = Regex.Escape((await worker.ElectionAsync()).GetProperty("version").GetString()!);
        // On a busy machine the page's query to a node can time out, so wait for a later query to succeed.
        string[] expected =
        [
            "data-fact=\"round-trip\"[^>]*>store latency (under )?[\\d.]+ m?s</span>",
            $"data-fact=\"version\">{version}</span>",
            "(?s)(title=\"The node could not be queried\">(version unknown|store latency &#x2014;)</span>.*){4}",
            "title=\"Not queried: DASHBOARD_WORKER_HOSTS does not allow this host\">version unknown</span>",
            "title=\"This node has no address\">version unknown</span>",
            $"title=\"A different node responded at {worker.Http.BaseAddress!.Authority}\">version unknown</span>",
            // A tooltip alone is not accessible by keyboard or touch.
            "<span class=\"visually-hidden\">\\(The node could not be queried\\)</span>",
            "<span class=\"visually-hidden\">\\(This node has no address\\)</span>",
        ];
        await Wait.UntilAsync(
            async () =>
                await dashboard.PageAsync() is var page && expected.All(w => Regex.IsMatch(page, w)) &&
                Regex.Count(page, $">{version}</span>") == 1,
            string.Join(", ", expected),
            within: TimeSpan.FromMinutes(1));
    }

    [Theory]
    [InlineData(
        "worker-2",
        "http://localhost:15080/traces/resource/worker-2",
        "http://localhost:15080/structuredlogs/resource/worker-2")]
    [InlineData("my-laptop", null, null)]
    public void Only_Aspire_replicas_have_links_to_traces_and_logs(string node, string? traces, string? logs)
    {
        var link = new AspireLink(new Uri("http://localhost:15080/"), "worker");
        Assert.Equal((traces, logs), (link.Traces(node), link.Logs(node)));
        Assert.Null(new AspireLink(null).Traces(node));
    }

    [Fact]
    public async Task Page_links_to_traces_and_logs_only_if_the_Aspire_dashboard_is_configured()
    {
        await LeaderAsync("--node-id worker-2");
        var dashboard = await DashboardAsync(null, "ASPIRE_DASHBOARD_LINK=http://localhost:15080");
        await dashboard.PageAsync(
            "href=\"http://localhost:15080/traces/resource/worker-2\"",
            "href=\"http://localhost:15080/structuredlogs/resource/worker-2\"",
            "href=\"http://localhost:15080/traces?resource=worker-2\"");
        var plain = await DashboardAsync();
        Assert.DoesNotContain("/traces/resource/", await plain.PageAsync("worker-2 has led"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_heartbeat_of_a_leader_that_was_replaced_without_noticing_is_not_current()
    {
        await Memory.HeartbeatAsync(
            new Member(Election, new CandidateId("killed", "1"), Role.Leader, 0, null, 0), CancellationToken.None);
        await LeadAsync(Memory, "successor");
        var dashboard = await DashboardAsync(Memory);

        var page = await dashboard.PageAsync("former leader");

        Assert.Matches(@"data-label=""Heartbeat""[^>]*><span>\s*last seen", page);
    }
}
