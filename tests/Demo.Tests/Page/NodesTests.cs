using AspireElection.Dashboard.Nodes;

namespace AspireElection.Tests.Page;

/// <summary>Tests the rows of the members, and the links to the Aspire dashboard.</summary>
[Suite(TestSuite.Smoke)]
public sealed class NodesTests : PageTestBase
{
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
        var dashboard = await DashboardAsync(
            null, "ASPIRE_DASHBOARD_LINK=http://localhost:15080", "ASPIRE_WORKER_RESOURCE=worker");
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
